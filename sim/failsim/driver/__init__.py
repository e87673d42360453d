"""The effect interpreter: runs the checkpoint engine and the cluster model on a simulated or live backend."""
