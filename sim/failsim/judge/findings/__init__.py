"""The problems of a run that are not the fate of one write: anomalies, lost settings and warnings.

`failsim.judge.failures` decides which of them fail a scenario.
"""
