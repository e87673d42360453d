"""The judge: computes each write's fate, an explanation and a suggested fix from the event history alone."""
