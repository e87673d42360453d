"""Reports a failed `assert` in a program's own code, even if a scheduler or an `except Exception:` catches it."""

import ast
from functools import lru_cache
from importlib.machinery import SourceFileLoader
from types import CodeType

from failsim.harness.node_process import find_caller, is_installed
from failsim.harness.programs.patches import replaces
from failsim.harness.programs.process import ProgramProcess, current
from failsim.history.notes import FAILED_ASSERT

_get_code = SourceFileLoader.get_code


def report_failure() -> None:
    if process := current():
        where = str(find_caller())
        process.findings.add(FAILED_ASSERT, where, f"{where}: an assert failed in {process.name}.")


@lru_cache(256)
def compile_program(source: bytes, path: str, *, is_eager: bool = False) -> CodeType:
    """Compile a module, with each `assert TEST` as `assert TEST or report_failure()`. `is_eager`: ignore `lazy`."""
    tree = ast.parse(source, path)
    for node in ast.walk(tree):
        if is_eager and hasattr(node, "is_lazy"):
            node.is_lazy = 0
        if isinstance(node, ast.Assert):
            call = ast.parse(f"__import__('sys').modules[{__name__!r}].report_failure()", mode="eval").body
            either = ast.BoolOp(ast.Or(), [node.test, call])
            for part in (either, *ast.walk(call)):
                ast.copy_location(part, node.test)
            node.test = either
    return compile(tree, path, "exec")


@replaces(SourceFileLoader, "get_code")
def _load_code(_process: ProgramProcess, loader: SourceFileLoader, name: str) -> CodeType | None:
    if is_installed(loader.path):
        return _get_code(loader, name)
    return compile_program(loader.get_data(loader.path), loader.path)
