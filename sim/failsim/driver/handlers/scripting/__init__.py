"""The ways in which a real cluster could behave differently while a script runs.

varied_times     delays before its commands, and slow starts and stops
state_questions  the other states in which it could find the cluster
start_failures   whether a resource fails to start after a change of its keys
unnoticed_stops  whether the cluster notices a service that it has stopped
"""
