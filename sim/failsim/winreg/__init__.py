"""A replacement for the standard library's `winreg` that works on the nodes of a `failsim.Simulation`.

The standard library never gets this module. Besides the differences in sim/docs/reference/python.md:
- The code runs as a 64-bit administrator without the backup and restore privileges, so `SaveKey` and `LoadKey` fail.
- Keys and values are enumerated by name, and the last write time from `QueryInfoKey` is 0.
- Errors have the same class, `errno` and `winerror`, but their text can differ.

Sources:  the Python documentation of `winreg`, and the behavior of the real module under Wine.
Tested:   tests/winreg/test_winreg_against_windows.py compares the two, call by call.
"""

from failsim.winreg.constants import *  # noqa: F403
from failsim.winreg.functions import *  # noqa: F403
from failsim.winreg.handles import HKEYType as HKEYType
from failsim.winreg.process import installed as installed

error = OSError

# `from winreg import *` must not bring in the helpers that this package's modules import.
__all__ = ["error", *filter(lambda name: name[0].isupper(), dir())]  # noqa: PLE0604
