"""Compiler from the syntax tree to instructions for a stack machine. An instruction is `(opcode, *operands)`.

The code from `Emitter.statement` writes to the output and leaves nothing on the stack; that from `Emitter.value`
pushes one value. Errors, `break` and `return` unwind through the frame's open blocks: see `state`.
"""

from __future__ import annotations

import re
from bisect import bisect
from collections.abc import Sequence
from hashlib import sha256
from itertools import takewhile
from typing import Any

from failsim.history.account import Location
from failsim.shells.powershell.runtime.command_sites import BODY, COMMAND, METHOD, STATEMENT, Inventory, plain_name
from failsim.shells.powershell.runtime.values import Int64, TypeLiteral, UInt64, fit_integer
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell.expressions import chain_links
from failsim.syntax.powershell.lexer import Node

Instruction = tuple[Any, ...]


class Parameter:
    """A function parameter, with its declared type and its attributes.

    `sets`: its parameter sets (an empty name means all), each with whether it is mandatory there.
    """

    __slots__ = ("aliases", "attributes", "kind", "mandatory", "name", "piped", "piped_by_name", "position", "sets")

    def __init__(self, name: str, kind: str, attributes: Sequence[str]) -> None:
        self.name = name
        self.kind = kind
        self.attributes = tuple(attributes)
        plain = "".join("".join(attributes).lower().split())
        self.aliases = tuple(re.findall(r"\w+", " ".join(re.findall(r"\[alias\(([^)]*)", plain))))
        place = re.search(r"[(,]position=(\d+)", plain)
        self.position = None if place is None else int(place[1])
        declared = [
            each for each in attributes if re.match(r"\[\s*(?:[\w.]+\.)?Parameter(?:Attribute)?\s*\(", each, re.I)
        ]
        self.sets = tuple(
            (_set_name("ParameterSetName", each), _MANDATORY.search(each) is not None) for each in declared or [""]
        )
        self.mandatory = any(mandatory for _, mandatory in self.sets)
        self.piped = "valuefrompipeline" in plain.replace("valuefrompipelinebypropertyname", "")
        self.piped_by_name = "valuefrompipelinebypropertyname" in plain


_MANDATORY = re.compile(r"[(,]\s*Mandatory\b(?!\s*=\s*(?:\$false|0)\b)", re.IGNORECASE)


def _set_name(key: str, attributes: str) -> str:
    """The value of an attribute's argument, such as `Apply` in `ParameterSetName = 'Apply'`; empty if it is missing."""
    found = re.search(rf"""\b{key}\s*=\s*['"]([^'"]*)""", attributes, re.IGNORECASE)
    return "" if found is None or found[1] == "__AllParameterSets" else found[1]


class SkippedBranch:
    """Statements that are skipped if the condition that controls them is unknown, with their source.

    The first `first` statements run if the condition is true, and the rest if it is false.
    """

    __slots__ = ("_points", "first", "nodes", "source")

    def __init__(self, source: Compiler, nodes: Sequence[Node], first: int = 0) -> None:
        self.source = source
        self.nodes = nodes
        self.first = first
        self._points: int | None = None

    @property
    def points(self) -> int:
        """The sites in these statements."""
        if self._points is None:
            self._points = self.source.inventory.within(self.nodes)
        return self._points


class Code:
    """The compiled code of a script, function or block. `number` identifies it within its script.

    `lines`, `offsets`: the position of each instruction. `begins`: the statements that start at each instruction.
    `leads_to`: the sites that do not run if the instruction is skipped. `body`: this code's own site number.
    `named`: the explicit `begin`, `process` and `end` blocks. Run directly, the code runs each once; a pipeline runs
    `defaults`, which sets default parameter values, and then the blocks as objects arrive.
    `bound`: it accepts the common parameters and no undeclared arguments. `whole`: all of its statements.
    `attributes`: those before `param`, in lowercase and without white space.
    """

    __slots__ = (
        *("attributes", "begins", "body", "bound", "default_set", "defaults", "leads_to", "lines", "named", "number"),
        *("offsets", "parameters", "steps", "whole"),
    )

    def __init__(self, number: int, whole: SkippedBranch, body: int) -> None:
        self.number = number
        self.whole = whole
        self.body = body
        self.steps: list[Instruction] = []
        self.lines: list[int] = []
        self.offsets: list[int] = []
        self.begins: list[int] = []
        self.leads_to: list[int] = []
        self.parameters: tuple[Parameter, ...] = ()
        self.named: dict[str, Code] = {}
        self.defaults = self
        self.default_set = self.attributes = ""
        self.bound = False


class Compiler:
    """The compiler for one source text. `inside`: for embedded text, the line of the script that runs it.

    `called`: the text is a separate script, which `exit` leaves. `file`: its file name, if it has one.
    `functions`: the names of the functions that it defines, keyed by lowercase name.
    """

    inventory: Inventory

    def __init__(self, text: str, inside: int | None = None, *, called: bool = False, file: str = "") -> None:
        self.text = text
        self.called = called
        self.file = file
        self._inside = inside
        self._breaks = [found.start() for found in re.finditer("\n", text)]
        self.identity = int.from_bytes(sha256(f"{inside}:{text}".encode("utf-8", "surrogatepass")).digest()[:8])
        # Code numbers must be the same in every process, so text that is compiled later gets its own range.
        self._count = 0 if inside is None else self.identity
        self.functions: dict[str, str] = {}

    def line(self, offset: int) -> int:
        """The line of the procedure that an offset belongs to."""
        return bisect(self._breaks, offset - 1) + 1 if self._inside is None else self._inside

    def location(self, offset: int) -> Location:
        """The file and line of an offset."""
        if not self.file:
            return Location(self.line(offset))
        return Location(bisect(self._breaks, offset - 1) + 1, self.file, self.line(offset))

    def script(self, node: Node) -> Code:
        """Compile the whole text."""
        self.inventory = Inventory(node)
        return self.body(node)

    def body(self, node: Node) -> Code:
        """Compile a script, function or block."""
        _, begin, params, named, body, bound = node
        number = self.inventory.point(BODY, begin).bit_length() - 1
        code = self.code([*body, *(each for statements in named.values() for each in statements)], number)
        code.bound = bool(bound) or any("parameter" in "".join(param[5]).lower() for param in params)
        code.parameters = tuple(Parameter(name, kind, said) for _, _, name, kind, _, said in params)
        code.default_set = _set_name("DefaultParameterSetName", "".join(bound))
        code.attributes = "".join("".join(bound).lower().split())
        part = Emitter(self, code)
        if named:
            code.defaults = self.code([], number)
            defaults = Emitter(self, code.defaults)
            defaults.defaults(code.parameters, params)
            for name in sorted(named.keys() - {"begin", "process", "end"}):  # `dynamicparam`, `clean`
                defaults.statement(("unsupported", begin, name, named[name]))
            defaults.close()
            part.step(begin, "section", code.defaults)
        else:
            part.defaults(code.parameters, params)
        for name in ("begin", "process", "end"):
            if name in named:
                part.section(begin, name, named[name])
        part.statements(body)
        part.close()
        return code

    def code(self, nodes: Sequence[Node], body: int) -> Code:
        """Create an empty Code for these statements of a body."""
        self._count += 1
        return Code(self._count, SkippedBranch(self, nodes), body)


class Emitter:
    """An emitter that appends instructions to a Code.

    A jump label is a list: `later` creates it, `here` binds it, and `close` replaces it with its address.
    """

    def __init__(self, compiler: Compiler, code: Code) -> None:
        self.compiler = compiler
        self.code = code
        self.inventory = compiler.inventory
        self._begins = self._leads_to = 0

    def step(self, offset: int, *what: Any, points: int = 0) -> None:
        """Emit an instruction. `points`: the sites it executes, besides the statements that start with it."""
        self.code.steps.append(what)
        self.code.begins.append(self._begins)
        self.code.leads_to.append(self._leads_to | points)
        self._begins = self._leads_to = 0
        self.code.lines.append(self.compiler.line(offset))
        self.code.offsets.append(offset)

    def later(self) -> list[int]:
        return []

    def here(self, place: list[int]) -> None:
        place.append(len(self.code.steps))

    def doubt(self, *nodes: Node) -> SkippedBranch:
        return SkippedBranch(self.compiler, nodes)

    def close(self) -> None:
        self.code.steps = [tuple(map(_resolve_label, step)) for step in self.code.steps]

    def _begin(self, node: Node) -> None:
        """Mark the next instruction as the start of this statement."""
        self._begins |= self.inventory.point(STATEMENT, node[1])
        self._leads_to |= self.inventory.subtree(STATEMENT, node[1])

    def defaults(self, parameters: Sequence[Parameter], nodes: Sequence[Node]) -> None:
        """Give the parameters that have no value their defaults."""
        for parameter, (_, at, _, _, default, _) in zip(parameters, nodes, strict=True):
            if parameter.mandatory:
                self.step(at, "ask for", parameter.name)
            over = self.later()
            self.step(at, "unless given", parameter.name, over)
            self.value(default or ("const", at, None))
            self.step(at, "default", parameter)
            self.here(over)

    def section(self, at: int, name: str, nodes: list[Node]) -> None:
        """Compile a `begin`, `process` or `end` block."""
        inner = self.code.named[name] = self.compiler.code(nodes, self.code.body)
        part = Emitter(self.compiler, inner)
        part.statements(nodes)
        part.close()
        self.step(nodes[0][1] if nodes else at, "section", inner, points=inner.whole.points)

    # --- statements

    def statements(self, nodes: list[Node]) -> None:
        traps = [node for node in nodes if node[0] == "trap"]
        if traps:
            self._with_traps([node for node in nodes if node[0] != "trap"], traps)
            return
        for node in nodes:
            self.guarded(node)

    def _with_traps(self, nodes: list[Node], traps: list[Node]) -> None:
        """Compile statements so that the traps handle their errors and the next statement runs (about_Trap)."""
        handlers = tuple((kinds, self._handler(at, body)) for _, at, kinds, body in traps)
        self.step(traps[0][1], "traps", self.doubt(*traps), points=self.inventory.within(traps))
        for node in nodes:
            caught, end = self.later(), self.later()
            self.step(node[1], "open", "try", caught, None)
            self.guarded(node)
            self.step(node[1], "close")
            self.step(node[1], "jump", end)
            self.here(caught)
            self.step(node[1], "to traps", self.doubt(*traps))
            self.step(node[1], "trap", handlers, self.doubt(*traps))
            self.here(end)

    def _handler(self, at: int, body: list[Node]) -> Code:
        """Compile a trap's body. Its end shows the error, `continue` hides it, and `break` rethrows it."""
        code = self.compiler.code(body, self.code.body)
        part = Emitter(self.compiler, code)
        hidden, thrown, end = part.later(), part.later(), part.later()
        part.step(at, "open", "loop", thrown, (None, hidden, part.doubt(*body)))
        part.statements(body)
        part.step(at, "trapped")
        part.here(hidden)
        part.step(at, "leave loop")
        part.step(at, "jump", end)
        part.here(thrown)
        part.step(at, "leave loop")
        part.step(at, "push", None)
        part.step(at, "throw", True)
        part.here(end)
        part.close()
        return code

    def guarded(self, node: Node) -> None:
        """Compile a statement so that an error in it is reported and the next statement runs."""
        if node[0] in ("nothing", "break", "continue"):
            self.statement(node)
            return
        after = self.later()
        self.step(node[1], "open", "statement", after, None)
        self.statement(node)
        self.step(node[1], "close")
        self.here(after)

    def statement(self, node: Node) -> None:
        self._begin(node)
        reads = getattr(self, f"_{node[0]}", None)
        if node[0] in _STATEMENTS and reads is not None:
            reads(*node[1:])
            return
        if node[0] == "change":
            self.value(node)
            self.step(node[1], "pop")
            return
        self.value(node)
        self.step(node[1], "write")

    def _nothing(self, at: int) -> None:
        pass

    def _unsupported(self, at: int, what: str, body: list[Node]) -> None:
        self.step(at, "unsupported", what, self.doubt(*body))

    def _pipeline(self, at: int, elements: list[Node]) -> None:
        starts = elements[0][0] != "command"
        if starts:
            self.value(elements[0])
        commands = elements[1:] if starts else elements
        streaming = takewhile(lambda command: not _buffers(command), commands)
        self._enumerates(at, elements[0], list(streaming))
        for command in commands:
            self._call(command)
        points = sum(self.inventory.point(COMMAND, command[1]) for command in commands)
        self.step(at, "run", len(commands), starts, points=points)

    def _background(self, at: int, elements: list[Node]) -> None:
        """Compile a pipeline that ends in `&`. It runs immediately instead of in the background."""
        if len(elements) == 1 and elements[0][0] != "command":
            self.statement(elements[0])
        else:
            self._pipeline(at, elements)

    def _call(self, node: Node) -> None:
        """Put a command with its arguments on the stack."""
        _, at, operator, name, arguments, end = node
        self.value(name)
        given: list[tuple[Any, ...]] = []
        for kind, _, *what in arguments:
            match kind:
                case "value":
                    self.value(what[0])
                    given.append(("value", what[0][3] if what[0][0] == "number" else None))
                case "parameter" if what[1] is not None:
                    self.value(what[1])
                    given.append(("named", what[0], what[1][3] if what[1][0] == "number" else None))
                case "parameter":
                    given.append(("parameter", what[0]))
                case _:
                    given.append((kind, what[0]))
        self.step(at, "command", operator, tuple(given), self.compiler.text[at:end].strip())

    def _chain(self, at: int, *parts: Any) -> None:
        self.statement(parts[1])
        for operator, right in chain_links(parts):
            over = self.later()
            self.step(at, "unless well" if operator == "&&" else "if well", over, self.doubt(right))
            self.statement(right)
            self.here(over)

    def _assign(self, at: int, target: Node, operator: str, what: Node) -> None:
        self._assigned(at, target, operator, what)
        self.step(at, "pop")
        if what[0] in ("const", "number", "var", "binary"):
            self.step(at, "well")

    def _assigned(self, at: int, target: Node, operator: str, what: Node) -> None:
        """Assign, and leave the value on the stack."""
        while target[0] == "paren":
            target = target[2]
        if operator == "??":
            over = self.later()
            self.value(target)
            self.step(at, "unless null", over)
            self.step(at, "pop")
            self._result(what)
            self._store(at, target)
            self.here(over)
            return
        if operator:
            if target[0] == "var":
                self.step(at, "get own", target[2])
            else:
                self.value(target)
            self._result(what)
            self.step(at, "binary", operator)
        else:
            self._result(what)
        self._store(at, target)

    def _store(self, at: int, target: Node) -> None:
        """Store the top of the stack in `target`, without popping it."""
        match target:
            case ("var", _, name):
                self.step(at, "set", name, None)
            case ("cast", _, kind, ("var", _, name) | ("cast", _, _, ("var", _, name)) as inner) if kind[0] == "[":
                self.step(at, "attribute", name, kind)
                self._store(at, inner)
            case ("cast", _, kind, ("var", _, name)):
                self.step(at, "set", name, kind)
            case ("cast", _, _, inner):
                self._store(at, inner)
            case ("member", _, ("type", _, _), _, _):
                """A setting of this process, such as `[Net.ServicePointManager]::SecurityProtocol`."""
            case ("member", _, of, name, _):
                self.value(of)
                self.value(name)
                self.step(at, "set member")
            case ("index", _, of, index):
                self.value(of)
                self.value(index)
                self.step(at, "set index")
            case ("array", _, targets):
                for number, each in enumerate(targets):
                    self.step(at, "take apart", number, number == len(targets) - 1)
                    self._store(at, each)
                    self.step(at, "pop")
            case _:
                raise ParseError("invalid assignment; the left side must be a variable, property or index", at)

    def _result(self, node: Node) -> None:
        """Push the value of a statement."""
        if node[0] in _STATEMENTS and node[0] != "assign":
            self.step(node[1], "collect")
            self.statement(node)
            self.step(node[1], "collected", False)
        else:
            self.value(node)

    def _if(self, at: int, ways: list[tuple[Node, list[Node]]], other: list[Node] | None) -> None:
        end = self.later()
        later = (*(each for condition, body in ways for each in (condition, *body)), *(other or []))
        for condition, body in ways:
            over = self.later()
            self._result(condition)
            # If the condition is unknown, any of the remaining branches may run.
            doubt = SkippedBranch(self.compiler, later[1:], len(body))
            later = later[1 + len(body) :]
            self.step(condition[1], "unless", over, end, doubt)
            self.statements(body)
            self.step(at, "jump", end, f"the condition on {self.compiler.location(condition[1])} is true")
            self.here(over)
        self.statements(other or [])
        self.here(end)

    def _while(self, at: int, label: str | None, condition: Node, body: list[Node]) -> None:
        self._for(at, label, [], [condition], [], body)

    def _for(
        self, at: int, label: str | None, first: list[Node], condition: list[Node], then: list[Node], body: list[Node]
    ) -> None:
        again, go_on, end = self.later(), self.later(), self.later()
        for each in first:
            self.statement(each)
        self.step(at, "open", "loop", end, (label, go_on, self.doubt(*body, *then)))
        self.here(again)
        for each in condition:
            self._result(each)
            self.step(each[1], "while", end, self.doubt(*body, *then))
        self.statements(body)
        self.here(go_on)
        for each in then:
            self.statement(each)
        self.step(at, "jump", again)
        self.here(end)
        self.step(at, "leave loop")

    def _do(self, at: int, label: str | None, body: list[Node], condition: Node, until: bool) -> None:
        again, go_on, end = self.later(), self.later(), self.later()
        self.step(at, "open", "loop", end, (label, go_on, self.doubt(*body)))
        self.here(again)
        self.statements(body)
        self.here(go_on)
        self._result(condition)
        self.step(condition[1], "again", again, until, self.doubt(*body))
        self.here(end)
        self.step(at, "leave loop")

    def _enumerates(self, at: int, over: Node, body: list[Node]) -> None:
        """Check that the body of a loop or pipeline does not change the collection that it goes over."""
        source = over[2] if over[0] in ("member", "call") and str(over[3][-1]).lower() in _ENUMERATES else over
        if source[0] == "var":
            self.step(at, "enumerate", source[2], source is not over, self.doubt(*body))

    def _foreach(self, at: int, label: str | None, name: str, over: Node, body: list[Node]) -> None:
        again, end, after = self.later(), self.later(), self.later()
        self._result(over)
        self._enumerates(at, over, body)
        self.step(at, "iterate", False, after, self.doubt(*body))
        self.step(at, "open", "loop", end, (label, again, self.doubt(*body)))
        self.here(again)
        self.step(at, "next", end, name)
        self.statements(body)
        self.step(at, "jump", again)
        self.here(end)
        self.step(at, "leave loop")
        self.step(at, "pop")
        self.here(after)

    def _switch(self, at: int, label: str | None, flags: frozenset[str], over: Node, clauses: list[Any]) -> None:
        again, end, after = self.later(), self.later(), self.later()
        self._result(over)
        bodies = self.doubt(*(each for _, body in clauses for each in body))
        self.step(at, "iterate", True, after, bodies)
        self.step(at, "open", "under", None, "_")
        self.step(at, "open", "loop", end, (label, again, bodies))
        self.here(again)
        self.step(at, "next", end, "_")
        default = next((body for test, body in clauses if test is None), None)
        for test, body in clauses:
            if test is None:
                continue
            doubt = self.doubt(*body, *(default or []))
            over_it = self.later()
            if test[0] == "block":
                self.step(test[1], "collect")
                for each in test[2][4]:
                    self.statement(each)
                self.step(test[1], "collected", False)
                self.step(test[1], "case", None, over_it, doubt)
            else:
                self.value(test)
                self.step(test[1], "case", flags, over_it, doubt)
            self.statements(body)
            self.here(over_it)
        if default is not None:
            over_it = self.later()
            self.step(at, "no case", over_it)
            self.statements(default)
            self.here(over_it)
        self.step(at, "jump", again)
        self.here(end)
        self.step(at, "leave loop")
        self.step(at, "close")
        self.step(at, "pop")
        self.here(after)

    def _function(self, at: int, name: str, script: Node) -> None:
        self.compiler.functions[plain_name(name)] = name
        self.step(at, "function", name, self.compiler.body(script))

    def _try(self, at: int, body: list[Node], catches: list[Any], final: list[Node] | None) -> None:
        after, caught, end = self.later(), self.later(), self.later()
        if final is not None:
            self.step(at, "open", "finally", after, None)
        if catches:
            self.step(at, "open", "try", caught, None)
        self.statements(body)
        if catches:
            self.step(at, "close")
            self.step(at, "jump", end, f"no error occurs in the try block on {self.compiler.location(at)}")
            self.here(caught)
            for kinds, handler in catches:
                other = self.later()
                self.step(at, "catch", kinds, other)
                self.statements(handler)
                self.step(at, "close")
                self.step(at, "jump", end, "an earlier catch block handles the error")
                self.here(other)
            self.step(at, "throw again")
        self.here(end)
        if final is not None:
            self.step(at, "close")
            self.step(at, "push", None)
            self.here(after)
            self.statements(final)
            self.step(at, "go on leaving")

    def _trap(self, at: int, kinds: tuple[str, ...], body: list[Node]) -> None:
        """A trap that is in no list of statements, as in `$x = trap { }`."""
        self._unsupported(at, "trap", body)

    def _break(self, at: int, label: str | None) -> None:
        self.step(at, "break", label)

    def _continue(self, at: int, label: str | None) -> None:
        self.step(at, "continue", label)

    def _return(self, at: int, value: Node | None) -> None:
        if value is not None:
            self.statement(value)
        self.step(at, "return")

    def _exit(self, at: int, value: Node | None) -> None:
        self._result(value or ("var", at, "LASTEXITCODE_OR_0"))
        self.step(at, "exit")

    def _throw(self, at: int, value: Node | None) -> None:
        self._result(value or ("const", at, None))
        self.step(at, "throw", value is None)

    # --- values

    def value(self, node: Node) -> None:
        """Leave the value of an expression on the stack."""
        kind, at, *parts = node
        match kind:
            case "const":
                self.step(at, "push", parts[0])
            case "number":
                self.step(at, "push", _number(parts[0], at))
            case "text":
                for part in parts[0]:
                    self.value(("const", at, part) if isinstance(part, str) else part)
                self.step(at, "text", len(parts[0]))
            case "var":
                self.step(at, "get", parts[0])
            case "type":
                self.step(at, "push", TypeLiteral(parts[0]))
            case "array":
                for each in parts[0]:
                    self.value(each)
                self.step(at, "array", len(parts[0]))
            case "unary":
                self.value(parts[1])
                self.step(at, "unary", parts[0])
            case "binary":
                self.value(parts[1])
                for operator, right in chain_links(parts):
                    self.value(right)
                    self.step(at, "binary", operator)
            case "logic":
                self.value(parts[1])
                for operator, right in chain_links(parts):
                    self._logic(at, operator, right)
            case "cast":
                self._cast(at, *parts)
            case "change":
                self._change(at, *parts)
            case "member":
                self.value(parts[0])
                self.value(parts[1])
                self.step(at, "member", parts[2])
            case "call":
                self.value(parts[0])
                self.value(parts[1])
                for each in parts[2]:
                    self.value(each)
                points = self.inventory.point(METHOD, at)
                self.step(at, "method", len(parts[2]), parts[3], self._written(node), points=points)
            case "index":
                self.value(parts[0])
                self.value(parts[1])
                self.step(at, "index")
            case "paren":
                self._result(parts[0])
            case "assign":
                self._assigned(at, *parts)
            case "many" if [each[0] for each in parts[0]] == ["array"]:
                self._begin(parts[0][0])
                self.value(parts[0][0])
            case "sub" | "many":
                self.step(at, "collect", kind == "many")
                self.statements(parts[0])
                self.step(at, "collected", kind == "many")
            case "table":
                for key, entry in parts[0]:
                    self.value(key)
                    self._result(entry)
                self.step(at, "table", len(parts[0]))
            case "block":
                points = self.inventory.subtree(BODY, parts[0][1])
                self.step(at, "block", self.compiler.body(parts[0]), parts[1], points=points)
            case "ternary" | "coalesce":
                self._choice(kind, at, parts)
            case _:
                self._result(node)

    def _written(self, node: Node) -> str:
        """Return the source text of a method call, from its receiver to the end of the line."""
        first = node
        while first[0] in ("call", "member", "index") and isinstance(first[2], tuple):
            first = first[2]
        end = self.compiler.text.find("\n", node[1])
        return self.compiler.text[first[1] : end if end >= 0 else None].strip()

    def _logic(self, at: int, operator: str, right: Node) -> None:
        if operator == "xor":
            self.value(right)
            self.step(at, "binary", "xor")
            return
        end = self.later()
        self.step(at, "short", operator == "or", end)
        self.value(right)
        self.step(at, "both", operator == "or")
        self.here(end)

    def _cast(self, at: int, name: str, what: Node) -> None:
        if name.lower() == "ref" and what[0] == "var":
            self.step(at, "reference", what[2])
            return
        if name.lower() == "ordered" and what[0] == "table":
            self.value(what)
            self.step(at, "cast", "ordered")
            return
        self.value(what)
        if name[0] != "[":  # an attribute matters only in an assignment
            self.step(at, "cast", name)

    def _change(self, at: int, target: Node, by: int, after: bool) -> None:
        """`$x++`, `--$x`."""
        self.value(target)
        if after:
            self.step(at, "copy")
        self.step(at, "push", by)
        self.step(at, "binary", "+")
        self._store(at, target)
        if after:
            self.step(at, "pop")

    def _choice(self, kind: str, at: int, parts: list[Node]) -> None:
        other, end = self.later(), self.later()
        self.value(parts[0])
        if kind == "coalesce":
            self.step(at, "unless null", end)
            self.step(at, "pop")
            self.value(parts[1])
        else:
            self.step(at, "choose", other, end)
            self.value(parts[1])
            self.step(at, "jump", end, f"the condition on {self.compiler.location(at)} is true")
            self.here(other)
            self.value(parts[2])
        self.here(end)


def _resolve_label(part: Any) -> Any:
    """Replace a label in an operand with its address."""
    if isinstance(part, list):
        return part[0]
    if isinstance(part, tuple) and len(part) == 3 and isinstance(part[1], list):
        return part[0], part[1][0], part[2]
    return part


def _buffers(command: Node) -> bool:
    """Whether a command takes all its input before it writes any."""
    return command[3][0] == "const" and command[3][2].lower() in ("sort", "sort-object", "group", "group-object")


_ENUMERATES = ("keys", "values", "getenumerator")
_STATEMENTS = frozenset(
    [
        "nothing",
        "pipeline",
        "background",
        "chain",
        "assign",
        "if",
        "while",
        "for",
        "do",
        "foreach",
        "switch",
        "function",
        "try",
        "trap",
        "unsupported",
        "break",
        "continue",
        "return",
        "exit",
        "throw",
    ]
)


def _number(what: tuple[Any, ...], at: int) -> Any:
    """Evaluate a numeric literal."""
    if what[0] == "negative":
        found = _number(what[1], at)
        return type(found)(-found) if not isinstance(found, int) else fit_integer(-int(found))
    kind, digits, unit, suffix = what
    if suffix == "d":
        from decimal import Decimal  # noqa: PLC0415

        return Decimal(digits) * unit
    if kind == "real":
        return float(digits) * unit
    number = int(digits) * unit
    if kind == "hex" and unit == 1 and not suffix:
        if 2**31 <= number < 2**32:
            return number - 2**32
        if 2**63 <= number < 2**64:
            return Int64(number - 2**64)
    if suffix == "l":
        return Int64(number)
    if suffix in ("u", "ul"):
        return UInt64(number)
    return fit_integer(number) if unit == 1 else number if abs(number) < 2**31 else float(number)
