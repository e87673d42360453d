"""The judge: computes each write's fate, an explanation and a suggested fix from a history and its context."""
