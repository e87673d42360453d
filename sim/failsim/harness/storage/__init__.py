"""The files of a simulation: where shared folders really are, what a power loss can take, and how to undo it all."""
