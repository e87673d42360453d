"""Compiles one T-SQL batch to steps.

Statements need no separator, so one that is not interpreted ends at the next keyword that cannot continue it. A batch
that begins with a name calls that procedure.

`BatchCompiler` turns control flow into jumps to the labels of a `ProgramBuilder`, which all batches of a script share.
For a statement that it does not interpret, `_skip_statement` finds the end, and its words become an `Other` step,
which `failsim.commands.harmless_sql` judges.

Sources:  the Transact-SQL reference (Control-of-flow, EXECUTE, RAISERROR, THROW, TRY...CATCH, SET NOEXEC).
"""

from collections.abc import Sequence

from failsim.files.text import collapse_spaces
from failsim.syntax.errors import ParseError
from failsim.syntax.reason import Reason
from failsim.syntax.tsql import nodes
from failsim.syntax.tsql.expressions import QUERY_RESULT, ExpressionParser
from failsim.syntax.tsql.lexer import Token
from failsim.syntax.tsql.nodes import Apply, Argument, Assign, Cast, Constant, Expression, Jump, Output, Unsupported


def split_words(text: str) -> frozenset[str]:
    return frozenset(text.split())


STATEMENTS = split_words(
    "alter backup begin break bulk checkpoint close commit continue create dbcc deallocate declare delete deny drop "
    "exec execute fetch goto grant if insert kill merge open print raiserror reconfigure restore return revert revoke "
    "rollback save select set shutdown truncate update use waitfor while"
)
"""The reserved words that start a statement."""

_TWO_WORD_STATEMENTS = ("enable trigger", "disable trigger", "add signature", "add sensitivity")
"""The statements whose first word alone does not start one."""

_ENDS = STATEMENTS | {";", "", "else", "end"}
"""The tokens that can end a statement. The empty one is the end of the batch."""

_QUERIES = split_words("select insert update delete merge")
_CONTINUES = {
    "with": _QUERIES,
    "insert": split_words("select"),
    "update": split_words("set"),
    "bulk": split_words("insert"),
    "alter": split_words("set alter drop"),
}
"""Keywords of which one belongs to the statement, as `SET` does to `UPDATE`."""

_JOINS = split_words("union all except intersect for with rows")
"""Words after which a keyword may continue the statement, as in `UNION SELECT`."""

_ALTER_ACTIONS = split_words("add rebuild reorganize modify enable disable with to")
"""The actions of ALTER. After one, `SET`, `ALTER` or `DROP` starts a new statement."""

_MODULES = split_words("proc procedure function trigger view or")
"""After CREATE or ALTER, these start a definition that takes the rest of the batch. `or`: CREATE OR ALTER."""

_ASSIGNMENT_OPERATORS = split_words("= += -= *= /= %= &= |= ^=")
_NOT_EXECUTED = split_words("noexec parseonly fmtonly showplan_all showplan_text showplan_xml")

_UNPLACED = -1

_ERROR, _FATAL = 11, 20
"""The lowest severity that is an error, and the lowest that closes the connection."""


class ProgramBuilder:
    """The steps and labels of a script. `resumes`: the label of the next `SET NOEXEC OFF` or client command."""

    def __init__(self) -> None:
        self.steps: list[nodes.Step] = []
        self.labels: list[int] = [_UNPLACED]  # the first one is nodes.END
        self.resumes = self.label()

    def label(self) -> int:
        """Return a new label, which steps can jump to before it is placed."""
        self.labels.append(_UNPLACED)
        return len(self.labels) - 1

    def place(self, label: int) -> None:
        """Point a label at the next step that is added."""
        self.labels[label] = len(self.steps)

    def resume_execution(self) -> None:
        self.place(self.resumes)
        self.resumes = self.label()

    def add_client_command(self, action: nodes.Unsupported, token: Token) -> None:
        """The client runs its own commands, such as `!!`, also while the server executes nothing."""
        is_skipping = any(isinstance(step.action, Jump) and step.action.label == self.resumes for step in self.steps)
        self.resume_execution()
        self.add(action, [token])
        if is_skipping:
            self.add(Jump(self.resumes, "SET NOEXEC ON skips it", nodes.IS_EXECUTING, leaves=True), [token])

    def add(self, action: nodes.Action, tokens: Sequence[Token], catch: int | None = None) -> None:
        text = "".join(f" {token.text}" if token.spaced else token.text for token in tokens[:200])
        first = tokens[0]
        self.steps.append(nodes.Step(action, collapse_spaces(text), first.line, first.file, catch, first.called_at))

    def build(self) -> nodes.Program:
        """Return the program. Labels that were not placed are at its end."""
        labels = tuple(len(self.steps) if at == _UNPLACED else at for at in self.labels)
        return nodes.Program(tuple(self.steps), labels)


class BatchCompiler(ExpressionParser):
    """Adds the statements of one batch to a program. `stops`: the client ends the script at the first error."""

    def __init__(self, tokens: Sequence[Token], program: ProgramBuilder, *, stops: bool) -> None:
        self.end = program.label()
        super().__init__(tokens, self.end)
        self.program = program
        self.stops = stops
        self.start = 0  # the first token of the current statement
        self.loop: dict[str, int] = {}  # the labels for BREAK and CONTINUE in the innermost loop
        self.catch: int | None = None  # the label of the CATCH block that gets errors
        self.targets: dict[str, int] = {}  # the labels for GOTO, by name

    def compile(self) -> None:
        """Add the batch to the program. Raises ParseError, whose offset is the index of a token."""
        first = self.peek()
        is_name = first.kind in ("word", "quoted") and first.key not in (*_ENDS, "with", "throw")
        if is_name and self.peek(1).key != ":" and f"{first.key} {self.peek(1).key}" not in _TWO_WORD_STATEMENTS:
            self._compile_execute()
        while self.peek().key:
            self._compile_statement()
        self.program.place(self.end)

        for name, label in self.targets.items():
            if self.program.labels[label] == _UNPLACED:
                raise ParseError(f"GOTO names the undefined label '{name}'", 0)

    def _add(self, action: nodes.Action) -> None:
        self.program.add(action, self.tokens[self.start : max(self.at, self.start + 1)], self.catch)

    def skipped(self, start: int) -> None:
        words = tuple(token.key for token in self.tokens[start : self.at] if token.kind == "word")
        if words:
            self._add(nodes.Other(words))

    def _add_jump(self, label: int, *, fails: bool = False, unless: Expression | None = None) -> None:
        first = self.tokens[self.start]
        why = f"{first.text.upper()} on line {first.line} skips it"
        self._add(Jump(label, why, unless or Constant(0), fails, label == self.catch, leaves=True))

    def _compile_statement(self) -> None:
        self.start = self.at
        word = self.take().key
        following = self.peek().key
        match word:
            case ";":
                return
            case "if":
                self._compile_if()
            case "while":
                self._compile_while()
            case "begin" if self.accept("try"):
                self._compile_try()
            case "begin" if following not in ("tran", "transaction", "distributed"):
                self._compile_block("end")
            case "break" | "continue" if self.loop:
                self._add_jump(self.loop[word])
            case "goto":
                self._add_jump(self._goto_label(self.take().key))
            case "return":
                self._add_jump(self.end)
            case "throw" | "raiserror":
                self._compile_raise(word)
            case "use":
                self.name()
            case "print":
                self._add(nodes.Say(self.expression()))
            case "waitfor" if self.accept("delay"):
                self._add(nodes.Wait(self.operand()))
            case "exec" | "execute":
                self._compile_execute()
            case "declare" if self.peek().kind == "variable":
                self._compile_declare()
            case "set" if self.accept("noexec", "on"):
                self._add(nodes.Assign(nodes.NOEXEC, Constant(1)))
                self._add_jump(self.program.resumes)
            case "set" if self.accept("noexec", "off"):
                self.program.resume_execution()
                self._add(nodes.Assign(nodes.NOEXEC, Constant(None)))
            case "set" | "select" if self._compile_assignments():
                pass
            case _:
                self._compile_label_or_other(word, following)
        self.accept(";")

    def _compile_label_or_other(self, word: str, following: str) -> None:
        if following == ":" and word not in _ENDS:
            self.take()
            self.program.place(self._goto_label(word))
        elif (
            word in STATEMENTS - {"break", "continue"}
            or word == "with"
            or f"{word} {following}" in _TWO_WORD_STATEMENTS
        ):
            self._compile_other(word)
        else:
            self.at -= 1
            if (word, following) != ("(", "select"):
                raise self.unexpected()
            self._compile_other("select")

    def _goto_label(self, name: str) -> int:
        return self.targets.setdefault(name, self.program.label())

    def _compile_block(self, *closing: str) -> None:
        while not self.accept(*closing):
            self._compile_statement()

    def _compile_branch(self, label: int, *, is_loop: bool = False) -> int:
        """Compile a condition and the statement that it guards. Return the condition's line."""
        line = self.tokens[self.start].line
        why = Reason.of("branch-not-taken", where=f"line {line}", outcome="false")
        self._add(Jump(label, why, self.expression(), is_loop=is_loop))
        self._compile_statement()
        return line

    def _compile_if(self) -> None:
        otherwise = self.program.label()
        end = self.program.label()
        line = self._compile_branch(otherwise)
        if self.accept("else"):
            self._add(Jump(end, Reason.of("branch-not-taken", where=f"line {line}", outcome="true")))
            self.program.place(otherwise)
            self._compile_statement()
        else:
            self.program.place(otherwise)
        self.program.place(end)

    def _compile_while(self) -> None:
        top = self.program.label()
        end = self.program.label()
        outer = self.loop
        self.loop = {"continue": top, "break": end}
        self.program.place(top)
        self._compile_branch(end, is_loop=True)
        self._add(Jump(top, ""))
        self.program.place(end)
        self.loop = outer

    def _compile_try(self) -> None:
        line = self.tokens[self.start].line
        handler = self.program.label()
        end = self.program.label()
        outer = self.catch
        self.catch = handler
        self._compile_block("end", "try")
        self.catch = outer

        self._add(Jump(end, f"the TRY block on line {line} raises no error"))
        self.program.place(handler)
        self.expect("begin", "catch")
        self._compile_block("end", "catch")
        self.program.place(end)

    def _compile_raise(self, word: str) -> None:
        """An error goes to the CATCH block. Without one, THROW ends the batch and RAISERROR continues."""
        severity: Expression = Constant(_ERROR)
        if word == "raiserror":
            arguments = self.arguments()  # message, severity, state
            severity = arguments[1] if len(arguments) > 1 else QUERY_RESULT
        self._skip_statement(word)

        after = self.program.label()
        if self.catch is not None:
            on_error = self.catch
        elif self.stops:
            on_error = nodes.END
        else:
            on_error = self.end if word == "throw" else after

        # Leave out a jump whose severity is known not to be reached.
        for lowest, label in ((_FATAL, nodes.END), (_ERROR, on_error)):
            if not (isinstance(severity, Constant) and isinstance(severity.value, int) and severity.value < lowest):
                self._add_jump(label, fails=True, unless=Apply("<", (severity, Constant(lowest))))
        self.program.place(after)

    def _compile_declare(self) -> None:
        while True:
            name = self.take().key
            self.accept("as")
            self.declared[name] = Output(f"{self.batch}{name}", *self.data_type(default_length=1))
            if self.accept("="):
                self._add_assignment(self.declared[name], self.expression())
            if not self.accept(","):
                return

    def _add_assignment(self, target: Output, value: Expression) -> None:
        self._add(Assign(target.name, Cast(value, target.type, target.length)))

    def _compile_assignments(self) -> bool:
        """Compile `@a = 1, @b += 2`. Return False, consuming nothing, if the statement has any other part."""
        start = self.at
        assignments = []
        try:
            while self.peek().kind == "variable" and self.peek(1).key in _ASSIGNMENT_OPERATORS:
                target = self.variable(self.take())
                operator = self.take().key.removesuffix("=")
                value = self.expression()
                if operator:
                    value = Apply(operator, (nodes.Variable(target.name), value))
                assignments.append((target, value))
                if not self.accept(","):
                    break
        except ParseError:
            assignments = []

        if not assignments or not self._is_at_end():
            self.at = start
            return False
        for target, value in assignments:
            self._add_assignment(target, value)
        return True

    def _is_at_end(self) -> bool:
        """Whether the next token may start another statement, or is a label for GOTO."""
        return self.peek().key in _ENDS or self.peek(1).key == ":"

    def _compile_execute(self) -> None:
        """Compile `EXECUTE [@status =] name arguments`, or the dynamic form `EXECUTE (text)`."""
        result = None
        if self.peek().kind == "variable" and self.peek(1).key == "=":
            result = self.variable(self.take())
            self.take()

        if self.peek().kind not in ("word", "quoted") and self.peek().key != ".":
            text = self.arguments() if self.peek().key == "(" else ()
            is_local = len(text) == 1 and self._is_at_end()  # no AT clause names a linked server
            self._skip_statement("execute")
            self._add(nodes.Call(nodes.DYNAMIC, (Argument("", text[0]),) if is_local else (), result))
            return

        # A system procedure is known by its name alone. Any other keeps its prefix.
        *prefix, name = self.name()
        if len(prefix) > 2 or not {"", "master", "msdb", "sys", "dbo"}.issuperset(prefix):
            name = ".".join((*prefix, name))

        arguments = [] if self._is_at_end() or self.peek().key == "with" else [self._parse_argument()]
        while self.accept(","):
            arguments.append(self._parse_argument())
        if self.peek().key == "with" or name == "as":
            self._skip_statement("execute")
        self._add(nodes.Call(name, tuple(arguments), result))

    def _parse_argument(self) -> Argument:
        """An argument is a constant, a variable, or a word that stands for a string, such as REG_DWORD."""
        name = ""
        if self.peek().kind == "variable" and self.peek(1).key == "=":
            name = self.take().key[1:]
            self.take()

        token = self.peek()
        if token.key in ("(", "case", "not") or token.key in _ENDS:
            raise self.unexpected()
        if token.kind in ("word", "quoted") and token.key != "null":
            return Argument(name, Constant(None if self.take().key == "default" else token.value))
        value = self.operand()
        return Argument(name, value, self.variable(token) if self.accept("output") or self.accept("out") else None)

    def _compile_other(self, word: str) -> None:
        """Skip a statement. The variables that it assigns become unknown."""
        if word in ("create", "alter") and self.peek().key in _MODULES:
            self.at = len(self.tokens)
            self.skipped(self.start)
            return
        self._skip_statement(word)
        tokens = self.tokens[self.start : self.at]
        self.skipped(self.start)
        if word == "set" and tokens[-1].key == "on" and any(token.key in _NOT_EXECUTED for token in tokens):
            why = "this option keeps statements from running, which failsim does not simulate"
            self._add(Unsupported(why, "remove it"))

        # `SELECT @a = x FROM t` assigns the variable before `=`. In FETCH and SET, any variable counts as assigned.
        # The first token only fills the last pair: it is never an assignment operator.
        for token, following in zip(tokens, (*tokens[1:], tokens[0]), strict=True):
            if token.key in self.declared and (following.key in _ASSIGNMENT_OPERATORS or word in ("fetch", "set")):
                self._add_assignment(self.declared[token.key], QUERY_RESULT)

        # In INSERT ... EXECUTE, the procedure runs.
        has_rows = any(token.key in ("values", "select") for token in tokens)
        if word in ("insert", "with") and self.peek().key in ("exec", "execute") and not has_rows:
            self._compile_statement()

    def _skip_statement(self, word: str) -> None:
        """Consume the rest of a statement that starts with `word`, without interpreting it.

        Outside parentheses, it ends at the first token that may end a statement, unless that token is one that this
        statement still expects (`continues`), or the words around it show that it belongs (`_continues_statement`).
        """
        continues = _CONTINUES.get(word, ())  # the keywords of which one may still belong to the statement
        in_permissions = word in ("grant", "deny", "revoke")  # as in GRANT SELECT, UPDATE ... TO
        depth = 0  # of parentheses and CASE ... END
        while key := self.peek().key:
            # A list of permissions and a MERGE contain other keywords, so only a semicolon ends them.
            may_end = self._is_at_end() and (key == ";" or not (in_permissions or word == "merge"))
            if not depth:
                if not may_end:
                    if key == "values" or (word == "alter" and key in _ALTER_ACTIONS):
                        continues = ()  # after INSERT ... VALUES, a SELECT is a new statement
                    if key in ("to", "from"):
                        in_permissions = False
                elif key in continues:
                    # After WITH, the main statement has continuations of its own.
                    continues = _CONTINUES.get(key, ()) if word == "with" else ()
                    word = key
                elif not self._continues_statement(key):
                    return

            if key == "\\":
                raise self.unexpected()
            if key in ("(", "case"):
                depth += 1
            elif key in (")", "end"):
                depth -= 1
            self.take()

        if depth:
            raise self.unexpected()

    def _continues_statement(self, key: str) -> bool:
        """Whether a keyword continues a statement, as in `UNION SELECT`, `WITH ROLLBACK` and `DROP TABLE IF EXISTS`."""
        if key == "if":
            return self.peek(1).key == "exists" and self.peek(2).key != "("

        before = self.tokens[self.at - 1].key
        if before == "on":  # ON DELETE CASCADE
            return key in ("delete", "update") and self.peek(1).key in ("cascade", "no", "set")
        return before in _JOINS and key in ("select", "update", "rollback", "grant", "fetch")
