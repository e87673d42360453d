"""The part of pywin32 that services use, for a `Program` on any operating system.

Each file that is named after a module of pywin32 implements it, and data/pywin32.yaml has the constants. All other
modules and names import, but using one prevents a pass, unless the program has a stand-in for it.
"""
