"""Generate reference/api.md from the signatures and docstrings of the public API.

The source is parsed instead of imported, because each Python version prints annotations in its own way.
"""

import ast
import re
from collections.abc import Iterator
from functools import cache
from inspect import cleandoc
from itertools import pairwise
from pathlib import Path

from markdown_text import code_block, escape, join_page, table

SOURCE = Path(__file__).parent.parent

SECTIONS = {
    "Run and check scenarios": "run check sweep survive loss_map shrink replay",
    "Load scenarios": "load loads variants Scenario",
    "Scripts and collected clusters": "check_procedure audit import_cluster",
    "Drive a simulation": """Simulation harness.views.Role harness.views.Node harness.views.CommandResult
        harness.views.RegistryView""",
    "Programs and crashes": "Program SharedFolder crashes Stopping",
    "Hypothesis": """strategies.runs strategies.schedules strategies.scenarios strategies.ClusterMachine
        strategies.OperatorMachine""",
    "The pytest fixture": "pytest_plugin.hooks.Failsim",
    "Results": "Run judge.write_verdicts.WriteGroup Check Sweep Survival ProcedureResult Verdict",
}
"""The names in each section, relative to the package `failsim`."""

PARTS = {
    "`Run.writes`": ("judge.write_verdicts.WriteVerdict", "label node fate cause why advice"),
    "`Check.writes`": ("explore.check_result.CheckedWrites", "always fates"),
    "`Check.availability`": ("explore.checker.availability.CheckedAvailability", "comes_back keeps_quorum"),
    "`Sweep.writes`": ("explore.sweep.SweptWrites", "fates causes"),
    "`Sweep.availability`": ("explore.sweep.SweptAvailability", "runs roles quorum_lost"),
    "`Survival.cells`": ("design.results.Cell", "combination roles quorum"),
    "`ProcedureResult.fix`": ("scripts.runbook.result.Correction", "text summary verdict refusal manual"),
    "The result of `shrink`": ("Shrunk", "text verdict"),
    "The result of `audit`": ("Audit", "passed reasons findings risks"),
}
"""For each part of a result, the class of its items and their main attributes. The page does not name the class."""

DETAILS = "\n\nDetails:\n"
"""Begins the part of a docstring that only `help()` shows."""

CREATED_BY_USERS = {"Simulation", "Program", "SharedFolder"}
"""The classes whose constructor is shown. failsim creates the instances of the others."""

ONLY_MEMBERS = {
    "ClusterMachine": "cluster applications editable settling_time new_value seeds shared",
    "OperatorMachine": "",
    "Run": """passed reasons failures writes outages resources all_warnings replay chances deciding
        at plot save_figure as_strict to_json""",
    "Verdict": "",
    "Check": """passed reasons complete writes picture availability counterexample all_warnings schedules
        plot plot_picture as_strict to_json""",
    "Sweep": "passed reasons writes availability all_warnings as_strict to_json",
    "Survival": """passed reasons risks summary cells edits is_complete untried all_warnings
        find_cell scenario_text to_json""",
    "ProcedureResult": "passed reasons verdict check fix findings to_json to_html",
    "SharedFolder": "",
}
"""The members that are shown, in this order, for classes that also have internal or rarely used ones."""

SEE_ALSO = {
    "Scenario": "See the [scenario keys](language.md).",
    "Verdict": "The base class of [`Run`](#run), without its `reasons`, `chances`, `deciding`, `at` and figures.",
    "Failsim": "A test gets it through an argument named `failsim`.",
}

Definition = ast.FunctionDef | ast.ClassDef


@cache
def _parse(module: str) -> ast.Module | None:
    """Parse one of failsim's modules. Return None for any other name."""
    path = SOURCE.joinpath(*module.split("."))
    files = [file for file in (path.with_suffix(".py"), path / "__init__.py") if file.is_file()]
    return ast.parse(files[0].read_bytes()) if files else None


def _find(name: str) -> tuple[str, Definition] | None:
    """Follow imports from a dotted name to its module and definition. Return None if it is not failsim's."""
    module, _, last = name.rpartition(".")
    if not module or not (tree := _parse(module)):
        return None
    for node in reversed(tree.body):  # an implementation follows its overloads
        if isinstance(node, Definition) and node.name == last:
            return module, node
    imported = _list_imports(module).get(last)
    return _find(imported) if imported and imported != name else None


@cache
def _list_imports(module: str) -> dict[str, str]:
    tree = _parse(module)
    assert tree is not None
    statements = [each for node in tree.body for each in (node.body if isinstance(node, ast.If) else [node])]
    imports = [node for node in statements if isinstance(node, ast.ImportFrom)]
    return {alias.asname or alias.name: f"{node.module}.{alias.name}" for node in imports for alias in node.names}


def _list_members(module: str, definition: ast.ClassDef) -> dict[str, tuple[ast.stmt, str]]:
    """Return each member with its docstring, including the inherited ones."""
    members: dict[str, tuple[ast.stmt, str]] = {}
    for base in definition.bases:
        first, dot, rest = ast.unparse(base).partition(".")
        name = _list_imports(module).get(first, f"{module}.{first}") + dot + rest
        match _find(name):
            case home, ast.ClassDef() as parent:
                members |= _list_members(home, parent)
    for node, following in pairwise([*definition.body, None]):
        match node:
            case ast.FunctionDef(name=name):
                inherited = members[name][1] if name in members else ""
                members[name] = node, ast.get_docstring(node) or inherited
            case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign(targets=[ast.Name(id=name)]):
                members[name] = node, _read_attribute_docstring(following)
    return members


def _read_attribute_docstring(following: ast.stmt | None) -> str:
    match following:
        case ast.Expr(value=ast.Constant(value=str(text))):
            return cleandoc(text)
    return ""


def _format_docstring(text: str) -> Iterator[str]:
    """Yield Markdown paragraphs. An indented paragraph is code, and a line that describes an argument starts one."""
    for paragraph in re.split(r"\n\n|(?<=\.)\n(?=`\w+`:)", text.partition(DETAILS)[0]):
        yield paragraph if paragraph.startswith("    ") else escape(paragraph)


def _format_parameter(name: str, annotation: ast.expr | None, default: ast.expr | None) -> str:
    annotated = f"{name}: {ast.unparse(annotation)}" if annotation else name
    return f"{annotated} = {ast.unparse(default)}" if default else annotated


def _list_parameters(arguments: ast.arguments) -> Iterator[str]:
    positional = [*arguments.posonlyargs, *arguments.args]
    defaults = [*[None] * (len(positional) - len(arguments.defaults)), *arguments.defaults]
    for argument, default in zip(positional, defaults, strict=True):
        if argument.arg not in ("self", "cls"):
            yield _format_parameter(argument.arg, argument.annotation, default)
        if [argument] == arguments.posonlyargs[-1:]:
            yield "/"
    if arguments.vararg:
        yield _format_parameter(f"*{arguments.vararg.arg}", arguments.vararg.annotation, None)
    elif arguments.kwonlyargs:
        yield "*"
    for argument, default in zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True):
        yield _format_parameter(argument.arg, argument.annotation, default)
    if arguments.kwarg:
        yield _format_parameter(f"**{arguments.kwarg.arg}", arguments.kwarg.annotation, None)


def _list_field_parameters(definition: ast.ClassDef) -> Iterator[str]:
    """Yield the parameters of a dataclass's constructor."""
    for node in definition.body:
        if isinstance(node, ast.AnnAssign):
            parameter = _format_parameter(ast.unparse(node.target), node.annotation, node.value)
            yield "*" if parameter == "_: KW_ONLY" else parameter.replace("field(default_factory=dict)", "{}")


def _format_signature(name: str, parameters: list[str], returns: ast.expr | None = None) -> str:
    result = f" -> {ast.unparse(returns)}" if returns else ""
    signature = f"{name}({', '.join(parameters)}){result}"
    if len(signature) > 100:
        signature = "\n".join((f"{name}(", *(f"    {each}," for each in parameters), f"){result}"))
    return code_block(signature, "py")  # a `python` block is an example, which the tests run


def _describe_function(name: str, function: ast.FunctionDef, docstring: str) -> Iterator[str]:
    yield _format_signature(name, list(_list_parameters(function.args)), function.returns)
    yield from _format_docstring(docstring)


def _describe_class(name: str, module: str, definition: ast.ClassDef) -> Iterator[str]:
    if definition.name == "Scenario":  # users pass it on, and most of its fields are internal
        yield (ast.get_docstring(definition) or "").partition("\n\n")[0]
        return

    members = _list_members(module, definition)
    if definition.name in CREATED_BY_USERS:
        match members.get("__init__"):
            case ast.FunctionDef(args=arguments), _:
                yield _format_signature(name, list(_list_parameters(arguments)))
            case _:
                yield _format_signature(name, list(_list_field_parameters(definition)))
    yield from _format_docstring(ast.get_docstring(definition) or "")

    only = ONLY_MEMBERS.get(definition.name)
    attributes: list[tuple[str, str, str]] = []
    methods: list[str] = []
    for member in members if only is None else only.split():
        if member.startswith("_"):
            continue
        node, docstring = members[member]
        is_public = bool(docstring) or only is not None
        match node:
            case ast.AnnAssign() if docstring or definition.name not in CREATED_BY_USERS:
                default = f"Default: `{ast.unparse(node.value)}`." if node.value else ""
                is_setting = ast.unparse(node.annotation).startswith("ClassVar")
                description = f"{escape(docstring)} {default if is_setting else ''}"
                attributes.append((f"`{member}`", f"`{ast.unparse(node.annotation)}`", description))
            case ast.FunctionDef(returns=ast.expr() as returns) if is_public and _is_property(node):
                attributes.append((f"`{member}`", f"`{ast.unparse(returns)}`", escape(docstring)))
            case ast.FunctionDef() if is_public:
                methods += [f"#### {definition.name}.{member}", *_describe_function(member, node, docstring)]
    if attributes:
        header = ("Attribute", "Type", "Description")
        columns = 3 if any(description.strip() for _, _, description in attributes) else 2
        yield table(header[:columns], (row[:columns] for row in attributes))
    yield from methods


def _is_property(function: ast.FunctionDef) -> bool:
    return any(ast.unparse(decorator).endswith("property") for decorator in function.decorator_list)


def _require(name: str) -> tuple[str, Definition]:
    if not (found := _find(name)):
        raise ValueError(f"{name} is not a function or class; correct the names in sim/docs/api_reference.py")
    return found


def read_docstrings(name: str) -> dict[str, str]:
    """Return the docstring of each member that a class declares or inherits; empty if it has none."""
    module, definition = _require(name)
    assert isinstance(definition, ast.ClassDef)
    return {member: docstring for member, (_, docstring) in _list_members(module, definition).items()}


def _list_parts() -> Iterator[tuple[str, str]]:
    for part, (name, attributes) in PARTS.items():
        if unknown := set(attributes.split()) - read_docstrings(f"failsim.{name}").keys():
            raise ValueError(f"{name} lacks {', '.join(sorted(unknown))}; correct PARTS in sim/docs/api_reference.py")
        yield part, ", ".join(f"`{attribute}`" for attribute in attributes.split())


def _describe(name: str) -> Iterator[str]:
    module, definition = _require(name)
    if isinstance(definition, ast.FunctionDef):
        yield f"### {name}"
        yield from _describe_function(name, definition, ast.get_docstring(definition) or "")
    else:
        yield f"### {definition.name}"
        if definition.name in SEE_ALSO:
            yield SEE_ALSO[definition.name]
        yield from _describe_class(name, module, definition)


def page() -> str:
    """Return a table of contents, followed by the entry points and their results."""
    contents, blocks = [], []
    for section, names in SECTIONS.items():
        blocks.append(f"## {section}")
        links = []
        for name in names.split():
            heading, *rest = _describe(f"failsim.{name}")
            blocks += [heading, *rest]
            anchor = re.sub(r"\W", "", heading.lower())
            links.append(f"[`{name.rpartition('.')[2]}`](#{anchor})")
        contents.append((section, ", ".join(links)))
    blocks += ["## Parts of results", table(("Part", "Attributes"), _list_parts())]
    blocks.append(
        "`failsim.Fate`, `failsim.Cause` and `failsim.AnomalyKind` are the enumerations of the "
        "[fates and causes](fates.md). For the exceptions, see [Errors](python.md#errors)."
    )
    api = _parse("failsim.api")
    assert api is not None
    introduction = [
        "# Python API reference",
        "This page lists the entry points and the main attributes of their results. Python's `help()` shows the rest, "
        "as in `help(failsim.Run)`. For examples and explanations, see [Python API](python.md).",
        *_format_docstring((ast.get_docstring(api) or "").partition("\n\n")[2]),
        table(("Subject", "Functions and classes"), contents),
    ]
    return join_page("the docstrings and api_reference.py", [*introduction, *blocks])
