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
from failsim.shells.powershell.runtime.command_sites import (
    BODY,
    COMMAND,
    METHOD,
    STATEMENT,
    SiteInventory,
    strip_scope_prefix,
)
from failsim.shells.powershell.runtime.values import Int64, PSValue, TypeLiteral, UInt64, Unknown, fit_integer
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.nodes import Node, Nodes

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

    inventory: SiteInventory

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

    def script(self, node: ast.Script) -> Code:
        """Compile the whole text."""
        self.inventory = SiteInventory(node)
        return self.body(node)

    def body(self, node: ast.Script) -> Code:
        """Compile a script, function or block."""
        begin, params, named, body, bound = node.at, node.parameters, node.named, node.body, node.attributes
        number = self.inventory.point(BODY, begin).bit_length() - 1
        code = self.code([*body, *(each for statements in named.values() for each in statements)], number)
        code.bound = bool(bound) or any("parameter" in "".join(param.attributes).lower() for param in params)
        code.parameters = tuple(Parameter(param.name, param.type_name, param.attributes) for param in params)
        code.default_set = _set_name("DefaultParameterSetName", "".join(bound))
        code.attributes = "".join("".join(bound).lower().split())
        part = Emitter(self, code)
        if named:
            code.defaults = self.code([], number)
            defaults = Emitter(self, code.defaults)
            defaults.defaults(code.parameters, params)
            for name in sorted(named.keys() - {"begin", "process", "end"}):  # `dynamicparam`, `clean`
                defaults.statement(ast.Unsupported(begin, name, named[name]))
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
        self._begins |= self.inventory.point(STATEMENT, node.at)
        self._leads_to |= self.inventory.subtree(STATEMENT, node.at)

    def defaults(self, parameters: Sequence[Parameter], nodes: Sequence[ast.Parameter]) -> None:
        """Give the parameters that have no value their defaults."""
        for parameter, node in zip(parameters, nodes, strict=True):
            at = node.at
            if parameter.mandatory:
                self.step(at, "ask for", parameter.name)
            over = self.later()
            self.step(at, "unless given", parameter.name, over)
            self.value(node.default or ast.Constant(at, None))
            self.step(at, "default", parameter)
            self.here(over)

    def section(self, at: int, name: str, nodes: Nodes) -> None:
        """Compile a `begin`, `process` or `end` block."""
        inner = self.code.named[name] = self.compiler.code(nodes, self.code.body)
        part = Emitter(self.compiler, inner)
        part.statements(nodes)
        part.close()
        self.step(nodes[0].at if nodes else at, "section", inner, points=inner.whole.points)

    # --- statements

    def statements(self, nodes: Nodes) -> None:
        traps = [node for node in nodes if isinstance(node, ast.Trap)]
        if traps:
            self._with_traps([node for node in nodes if not isinstance(node, ast.Trap)], traps)
            return
        for node in nodes:
            self.guarded(node)

    def _with_traps(self, nodes: Sequence[Node], traps: list[ast.Trap]) -> None:
        """Compile statements so that the traps handle their errors and the next statement runs (about_Trap)."""
        handlers = tuple((trap.type_names, self._handler(trap.at, trap.body)) for trap in traps)
        self.step(traps[0].at, "traps", self.doubt(*traps), points=self.inventory.within(traps))
        for node in nodes:
            caught, end = self.later(), self.later()
            self.step(node.at, "open", "try", caught, None)
            self.guarded(node)
            self.step(node.at, "close")
            self.step(node.at, "jump", end)
            self.here(caught)
            self.step(node.at, "to traps", self.doubt(*traps))
            self.step(node.at, "trap", handlers, self.doubt(*traps))
            self.here(end)

    def _handler(self, at: int, body: Nodes) -> Code:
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
        if isinstance(node, ast.Empty | ast.Break | ast.Continue):
            self.statement(node)
            return
        after = self.later()
        self.step(node.at, "open", "statement", after, None)
        self.statement(node)
        self.step(node.at, "close")
        self.here(after)

    def statement(self, node: Node) -> None:
        self._begin(node)
        match node:
            case ast.Empty():
                pass
            case ast.Unsupported(at, what, body):
                self._unsupported(at, what, body)
            case ast.Pipeline(at, elements):
                self._pipeline(at, elements)
            case ast.Background(at, elements):
                self._background(at, elements)
            case ast.Chain():
                self._chain(node)
            case ast.Assignment(at, target, operator, value):
                self._assign(at, target, operator, value)
            case ast.If(at, branches, otherwise):
                self._if(at, branches, otherwise)
            case ast.While(at, label, condition, body):
                self._while(at, label, condition, body)
            case ast.For():
                self._for(node.at, node.label, node.initializer, node.condition, node.iterator, node.body)
            case ast.Do(at, label, body, condition, until):
                self._do(at, label, body, condition, until)
            case ast.ForEach(at, label, variable, collection, body):
                self._foreach(at, label, variable, collection, body)
            case ast.Switch(at, label, flags, subject, clauses):
                self._switch(at, label, flags, subject, clauses)
            case ast.Function(at, name, script):
                self.compiler.functions[strip_scope_prefix(name)] = name
                self.step(at, "function", name, self.compiler.body(script))
            case ast.Try(at, body, catches, final):
                self._try(at, body, catches, final)
            case ast.Trap():  # in no list of statements, as in `$x = trap { }`
                self._unsupported(node.at, "trap", node.body)
            case ast.Break():
                self.step(node.at, "break", node.label)
            case ast.Continue():
                self.step(node.at, "continue", node.label)
            case ast.Return():
                if node.value is not None:
                    self.statement(node.value)
                self.step(node.at, "return")
            case ast.Exit():
                self._result(node.value or ast.Variable(node.at, "LASTEXITCODE_OR_0"))
                self.step(node.at, "exit")
            case ast.Throw():
                self._result(node.value or ast.Constant(node.at, None))
                self.step(node.at, "throw", node.value is None)
            case _:
                self.value(node)
                self.step(node.at, "pop" if isinstance(node, ast.Increment) else "write")

    def _unsupported(self, at: int, what: str, body: Nodes) -> None:
        self.step(at, "unsupported", what, self.doubt(*body))

    def _pipeline(self, at: int, elements: Nodes) -> None:
        starts = not isinstance(elements[0], ast.Command)
        if starts:
            self.value(elements[0])
        commands = [each for each in elements if isinstance(each, ast.Command)]
        streaming = takewhile(lambda command: not _buffers(command), commands)
        self._enumerates(at, elements[0], list(streaming))
        for command in commands:
            self._call(command)
        points = sum(self.inventory.point(COMMAND, command.at) for command in commands)
        self.step(at, "run", len(commands), starts, points=points)

    def _background(self, at: int, elements: Nodes) -> None:
        """Compile a pipeline that ends in `&`. It runs immediately instead of in the background."""
        if len(elements) == 1 and not isinstance(elements[0], ast.Command):
            self.statement(elements[0])
        else:
            self._pipeline(at, elements)

    def _call(self, node: ast.Command) -> None:
        """Put a command with its arguments on the stack."""
        self.value(node.name)
        given: list[tuple[str | None, ...]] = []
        for argument in node.arguments:
            match argument:
                case ast.ValueArgument(value=value):
                    self.value(value)
                    given.append(("value", value.text if isinstance(value, ast.Number) else None))
                case ast.NamedArgument(name=name, value=Node() as value):
                    self.value(value)
                    given.append(("named", name, value.text if isinstance(value, ast.Number) else None))
                case ast.NamedArgument():
                    given.append(("parameter", argument.name))
                case ast.Splat():
                    given.append(("splat", argument.name))
                case ast.Verbatim():
                    given.append(("rest", argument.text))
        self.step(node.at, "command", node.operator, tuple(given), self.compiler.text[node.at : node.end].strip())

    def _chain(self, node: ast.Chain) -> None:
        self.statement(node.operands[0])
        for operator, right in node.links():
            over = self.later()
            self.step(node.at, "unless well" if operator == "&&" else "if well", over, self.doubt(right))
            self.statement(right)
            self.here(over)

    def _assign(self, at: int, target: Node, operator: str, what: Node) -> None:
        self._assigned(at, target, operator, what)
        self.step(at, "pop")
        if isinstance(what, ast.Constant | ast.Number | ast.Variable | ast.Binary):
            self.step(at, "well")

    def _assigned(self, at: int, target: Node, operator: str, what: Node) -> None:
        """Assign, and leave the value on the stack."""
        while isinstance(target, ast.Parenthesized):
            target = target.inner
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
            if isinstance(target, ast.Variable):
                self.step(at, "get own", target.name)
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
            case ast.Variable(_, name):
                self.step(at, "set", name, None)
            case ast.Cast(_, kind, ast.Variable(name=name) | ast.Cast(operand=ast.Variable(name=name)) as inner) if (
                kind[0] == "["
            ):
                self.step(at, "attribute", name, kind)
                self._store(at, inner)
            case ast.Cast(_, kind, ast.Variable(_, name)):
                self.step(at, "set", name, kind)
            case ast.Cast(_, _, inner):
                self._store(at, inner)
            case ast.Member(receiver=ast.TypeName()):
                """A setting of this process, such as `[Net.ServicePointManager]::SecurityProtocol`."""
            case ast.Member():
                self.value(target.receiver)
                self.value(target.name)
                self.step(at, "set member")
            case ast.Index(_, of, index):
                self.value(of)
                self.value(index)
                self.step(at, "set index")
            case ast.Array(_, targets):
                for number, each in enumerate(targets):
                    self.step(at, "take apart", number, number == len(targets) - 1)
                    self._store(at, each)
                    self.step(at, "pop")
            case _:
                raise ParseError("invalid assignment; the left side must be a variable, property or index", at)

    def _result(self, node: Node) -> None:
        """Push the value of a statement."""
        if isinstance(node, ast.Statement | ast.Chain) and not isinstance(node, ast.Assignment):
            self.step(node.at, "collect")
            self.statement(node)
            self.step(node.at, "collected", False)
        else:
            self.value(node)

    def _if(self, at: int, ways: Sequence[tuple[Node, Nodes]], other: Nodes | None) -> None:
        end = self.later()
        later = (*(each for condition, body in ways for each in (condition, *body)), *(other or []))
        for condition, body in ways:
            over = self.later()
            self._result(condition)
            # If the condition is unknown, any of the remaining branches may run.
            doubt = SkippedBranch(self.compiler, later[1:], len(body))
            later = later[1 + len(body) :]
            self.step(condition.at, "unless", over, end, doubt)
            self.statements(body)
            self.step(at, "jump", end, f"the condition on {self.compiler.location(condition.at)} is true")
            self.here(over)
        self.statements(other or ())
        self.here(end)

    def _while(self, at: int, label: str | None, condition: Node, body: Nodes) -> None:
        self._for(at, label, (), (condition,), (), body)

    def _for(self, at: int, label: str | None, first: Nodes, condition: Nodes, then: Nodes, body: Nodes) -> None:
        again, go_on, end = self.later(), self.later(), self.later()
        for each in first:
            self.statement(each)
        self.step(at, "open", "loop", end, (label, go_on, self.doubt(*body, *then)))
        self.here(again)
        for each in condition:
            self._result(each)
            self.step(each.at, "while", end, self.doubt(*body, *then))
        self.statements(body)
        self.here(go_on)
        for each in then:
            self.statement(each)
        self.step(at, "jump", again)
        self.here(end)
        self.step(at, "leave loop")

    def _do(self, at: int, label: str | None, body: Nodes, condition: Node, until: bool) -> None:
        again, go_on, end = self.later(), self.later(), self.later()
        self.step(at, "open", "loop", end, (label, go_on, self.doubt(*body)))
        self.here(again)
        self.statements(body)
        self.here(go_on)
        self._result(condition)
        self.step(condition.at, "again", again, until, self.doubt(*body))
        self.here(end)
        self.step(at, "leave loop")

    def _enumerates(self, at: int, over: Node, body: Sequence[Node]) -> None:
        """Check that the body of a loop or pipeline does not change the collection that it goes over."""
        source = over
        if isinstance(over, ast.Member | ast.MethodCall) and ast.written_name(over.name) in _ENUMERATES:
            source = over.receiver
        if isinstance(source, ast.Variable):
            self.step(at, "enumerate", source.name, source is not over, self.doubt(*body))

    def _foreach(self, at: int, label: str | None, name: str, over: Node, body: Nodes) -> None:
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

    def _switch(
        self,
        at: int,
        label: str | None,
        flags: frozenset[str],
        over: Node,
        clauses: Sequence[tuple[Node | None, Nodes]],
    ) -> None:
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
            if isinstance(test, ast.ScriptBlock):
                self.step(test.at, "collect")
                for each in test.script.body:
                    self.statement(each)
                self.step(test.at, "collected", False)
                self.step(test.at, "case", None, over_it, doubt)
            else:
                self.value(test)
                self.step(test.at, "case", flags, over_it, doubt)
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

    def _try(self, at: int, body: Nodes, catches: Sequence[tuple[tuple[str, ...], Nodes]], final: Nodes | None) -> None:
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

    # --- values

    def value(self, node: Node) -> None:
        """Leave the value of an expression on the stack."""
        at = node.at
        match node:
            case ast.Constant():
                self.step(at, "push", node.value)
            case ast.Number():
                self.step(at, "push", _number(node))
            case ast.UnknownValue():
                self.step(at, "push", Unknown(node.why))
            case ast.ExpandableString():
                for piece in node.pieces:
                    self.value(ast.Constant(at, piece) if isinstance(piece, str) else piece)
                self.step(at, "text", len(node.pieces))
            case ast.Variable():
                self.step(at, "get", node.name)
            case ast.TypeName():
                self.step(at, "push", TypeLiteral(node.name))
            case ast.Array():
                for each in node.items:
                    self.value(each)
                self.step(at, "array", len(node.items))
            case ast.Unary():
                self.value(node.operand)
                self.step(at, "unary", node.operator)
            case ast.Binary():
                self.value(node.operands[0])
                for operator, right in node.links():
                    self.value(right)
                    self.step(at, "binary", operator)
            case ast.Logical():
                self.value(node.operands[0])
                for operator, right in node.links():
                    self._logic(at, operator, right)
            case ast.Cast():
                self._cast(at, node.type_name, node.operand)
            case ast.Increment():
                self._change(at, node.target, node.by, node.postfix)
            case ast.Member():
                self.value(node.receiver)
                self.value(node.name)
                self.step(at, "member", node.static)
            case ast.MethodCall():
                for each in node.children():
                    self.value(each)
                points = self.inventory.point(METHOD, at)
                self.step(at, "method", len(node.arguments), node.static, self._written(node), points=points)
            case ast.Index():
                self.value(node.receiver)
                self.value(node.index)
                self.step(at, "index")
            case ast.Parenthesized():
                self._result(node.inner)
            case ast.Assignment():
                self._assigned(at, node.target, node.operator, node.value)
            case ast.ArrayExpression(body=[ast.Array() as array]):
                self._begin(array)
                self.value(array)
            case ast.Subexpression() | ast.ArrayExpression():
                self.step(at, "collect", isinstance(node, ast.ArrayExpression))
                self.statements(node.body)
                self.step(at, "collected", isinstance(node, ast.ArrayExpression))
            case ast.Hashtable():
                for key, entry in node.entries:
                    self.value(key)
                    self._result(entry)
                self.step(at, "table", len(node.entries))
            case ast.ScriptBlock():
                points = self.inventory.subtree(BODY, node.script.at)
                self.step(at, "block", self.compiler.body(node.script), node.text, points=points)
            case ast.Ternary() | ast.Coalesce():
                self._choice(node)
            case _:
                self._result(node)

    def _written(self, node: Node) -> str:
        """Return the source text of a method call, from its receiver to the end of the line."""
        first = node
        while isinstance(first, ast.MethodCall | ast.Member | ast.Index):
            first = first.receiver
        end = self.compiler.text.find("\n", node.at)
        return self.compiler.text[first.at : end if end >= 0 else None].strip()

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
        if name.lower() == "ref" and isinstance(what, ast.Variable):
            self.step(at, "reference", what.name)
            return
        if name.lower() == "ordered" and isinstance(what, ast.Hashtable):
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

    def _choice(self, node: ast.Ternary | ast.Coalesce) -> None:
        at, other, end = node.at, self.later(), self.later()
        if isinstance(node, ast.Coalesce):
            self.value(node.value)
            self.step(at, "unless null", end)
            self.step(at, "pop")
            self.value(node.fallback)
        else:
            self.value(node.condition)
            self.step(at, "choose", other, end)
            self.value(node.if_true)
            self.step(at, "jump", end, f"the condition on {self.compiler.location(at)} is true")
            self.here(other)
            self.value(node.if_false)
        self.here(end)


def _resolve_label(part: Any) -> Any:
    """Replace a label in an operand with its address."""
    if isinstance(part, list):
        return part[0]
    if isinstance(part, tuple) and len(part) == 3 and isinstance(part[1], list):
        return part[0], part[1][0], part[2]
    return part


def _buffers(command: ast.Command) -> bool:
    """Whether a command takes all its input before it writes any."""
    return ast.constant_name(command.name) in ("sort", "sort-object", "group", "group-object")


_ENUMERATES = ("keys", "values", "getenumerator")


def _number(node: ast.Number) -> PSValue:
    """Evaluate a numeric literal."""
    found = _unsigned(node)
    for _ in range(node.negations):
        found = type(found)(-found) if not isinstance(found, int) else fit_integer(-int(found))
    return found


def _unsigned(node: ast.Number) -> PSValue:
    kind, digits, unit, suffix = node.form, node.digits, node.unit, node.suffix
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
