"""A node's state outside its simulated registry: files, the defaults of Windows, and keys that are not described."""
