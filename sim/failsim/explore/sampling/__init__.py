"""Support for sweeps: confidence intervals and the resumable journal."""
