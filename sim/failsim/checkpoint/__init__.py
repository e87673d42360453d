"""The registry checkpoint engine and its store, independent of I/O, clocks and the simulator."""
