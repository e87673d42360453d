"""Effect handlers: they carry out what the checkpoint engine and the cluster model request."""
