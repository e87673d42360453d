"""What the command line, pytest and the Python API share, so that each gives a file the same verdict."""
