"""What the loader, the cluster model and the judge must agree on, each declared once.

Kinds of fault, resource types, properties and their defaults, assumptions, and the rules for where a role can run.
"""
