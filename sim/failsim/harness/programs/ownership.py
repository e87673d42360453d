"""Knows which process has created each object that has a finalizer, and lets none run while that process does not.

Python would run a finalizer at any time: in another process, after the user's files are restored, or at exit.
So a process's objects are kept alive whenever it pauses, and after its end. `finalizers` disposes of them.

Python has no hook for new objects. But its garbage collector lists the youngest, and a collection empties that list.
"""

import gc
import sys
from collections.abc import Iterable, Iterator
from types import AsyncGeneratorType, CoroutineType, GeneratorType, WrapperDescriptorType
from typing import Any, ClassVar
from weakref import ReferenceType, WeakValueDictionary

from failsim.harness.programs.termination import FAILSIM

_CODE = {GeneratorType: "gi_code", CoroutineType: "cr_code", AsyncGeneratorType: "ag_code"}


def _is_database(kind: type) -> bool:
    sqlite = sys.modules.get("_sqlite3")
    return sqlite is not None and issubclass(kind, sqlite.Connection | sqlite.Cursor)


def _has_finalizer(kind: type) -> bool:
    """Files and generators have `__del__` too. A database may have none, but closing it writes to its files."""
    if _is_database(kind):
        return True
    return any("__del__" in vars(base) for base in kind.__mro__) and not str(kind.__module__).startswith("failsim.")


def _is_simulators(item: object) -> bool:
    """A program's thread also starts operations of the cluster, which outlive it."""
    return type(item) in _CODE and getattr(item, _CODE[type(item)]).co_filename.startswith(FAILSIM)


def _list_watched(items: list[Any]) -> Iterator[object]:
    """Yield the objects whose end would call a function of the user or of a library, through these weak references."""
    for item in items:
        if type(item) is ReferenceType and callable(item.__callback__) and (target := item()) is not None:
            function = getattr(item.__callback__, "func", item.__callback__)  # that of a `partial`
            package = (getattr(function, "__module__", None) or "builtins").partition(".")[0]
            # An object with a finalizer of its own already belongs to its creator, which may be the test.
            if package not in sys.stdlib_module_names and package != "failsim" and not _has_finalizer(type(target)):
                yield target


class Objects:
    """A set of objects. It keeps them alive, as `held`, except between `release` and `hold`."""

    creator: ClassVar[Objects | None] = None
    """The set to which new objects belong."""

    def __init__(self) -> None:
        self.held: list[Any] = []
        self._weak: WeakValueDictionary[int, Any] = WeakValueDictionary()
        self._kinds: dict[int, type] = {}  # by `id`, for objects that allow no weak reference
        self._earlier: set[int] = set()

    def add(self, items: Iterable[object], *, is_collecting: bool = False) -> None:
        # Python clears a generator's weak references before it closes it, so a later one would point to freed memory.
        may_be_closing = is_collecting or isinstance(sys.exception(), GeneratorExit)
        for item in items:
            if may_be_closing and type(item) in _CODE:
                self._kinds[id(item)] = type(item)
                continue
            try:
                self._weak[id(item)] = item
            except TypeError:
                # Finding it again is slow. Python's own such objects, as of `os.scandir`, write nothing.
                if not isinstance(getattr(type(item), "__del__", None), WrapperDescriptorType) or _is_database(
                    type(item)
                ):
                    self._kinds[id(item)] = type(item)

    def release(self) -> None:
        self.held = []

    def hold(self) -> None:
        self.held = self.list_alive()
        if Objects.creator is self:
            Objects.creator = None

    def list_alive(self) -> list[Any]:
        if Objects.creator is self:
            self.add_new()
        found = [each for each in gc.get_objects() if self._kinds.get(id(each)) is type(each)] if self._kinds else []
        alive = [*self._weak.values(), *found]
        self._kinds = {}
        self.add(found)
        return alive

    def follow_new(self) -> None:
        """Add the objects that are created from now until `hold`."""
        gc.collect(0)
        # The list is now empty, unless a paused thread is in the middle of another collection.
        self._earlier = set(map(id, gc.get_objects(0)))
        Objects.creator = self
        if _before_collection not in gc.callbacks:
            gc.callbacks.append(_before_collection)

    def add_new(self, *, is_collecting: bool = False) -> None:
        young = gc.get_objects(0)
        kinds = dict(zip(map(id, map(type, young)), map(type, young), strict=True))
        wanted = {number for number, kind in kinds.items() if _has_finalizer(kind)}
        new = [each for each in young if id(each) not in self._earlier]
        own = (each for each in new if id(type(each)) in wanted and not _is_simulators(each))
        self.add((*own, *_list_watched(new)), is_collecting=is_collecting)
        self._earlier = set()


def _before_collection(phase: str, _details: object, objects: type[Objects] = Objects) -> None:
    """This can run while Python exits, when the module's globals are gone."""
    if phase == "start" and objects.creator:
        objects.creator.add_new(is_collecting=True)
