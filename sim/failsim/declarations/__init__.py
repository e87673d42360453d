"""The declarations that the loader, the cluster model and the judge share.

Kinds of fault, resource types, properties and their defaults, assumptions, and the rules for where a role can run.
Also the kinds of risk that `survive` and `audit` report, and the waits of clients.
"""
