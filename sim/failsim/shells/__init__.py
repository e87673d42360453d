"""Interpreters for PowerShell scripts, batch files and tickets, and their protocol with the simulator."""
