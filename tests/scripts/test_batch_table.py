"""The names of the built-in batch commands are declared below their handlers."""

from failsim.scripts.batch.builtins import BUILTINS
from failsim.scripts.batch.declared import BUILTIN_NAMES


def test_each_declared_command_has_a_handler_and_each_handler_a_declaration():
    assert sorted(BUILTIN_NAMES) == sorted(BUILTINS)
