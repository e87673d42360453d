"""The simulated backend: a SimPy clock, with the nodes' registries and the quorum disk in memory."""
