"""Reads the files of tests/sql. The README there describes their format."""
import re
from dataclasses import dataclass, field
from pathlib import Path

STATEMENT = re.compile(r"""(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|`[^`]*`|[^;])+""")
COMPOUND = re.compile(r";\s*(END|UNTIL)\b", re.I)


class Malformed(Exception):
    """A file breaks the format."""


@dataclass
class Statement:
    place: str
    text: str
    errors: tuple = ()  # the outcomes that the file expects; 0 is success
    rows: str | None = None
    unordered: bool = False
    messages: bool = False


@dataclass
class Case:
    place: str
    title: str = ""
    large: bool = False
    statements: list = field(default_factory=list)


def logical_lines(path):
    """Returns (place, text) for each line, joined with the indented lines that continue it."""
    lines = []
    for number, line in enumerate(path.read_text(encoding="utf-8").split("\n"), 1):
        text = line.strip()
        if not text or text.startswith("#") or text == "--" or text.startswith("-- "):
            continue
        if line[0].isspace() and lines:
            lines[-1] = (lines[-1][0], f"{lines[-1][1]} {text}")
        elif text.startswith("--include "):
            lines += logical_lines(path.parent / text.split()[1])
        else:
            lines.append((f"{path}:{number}", text))
    return lines


def loop_body(lines, start):
    body, depth = [], 1
    for place, text in lines:
        depth += text.startswith("--for ") - (text == "--end")
        if depth == 0:
            return body
        body.append((place, text))
    raise Malformed(f"{start}: --for lacks its --end")


def unrolled(lines):
    lines = iter(lines)
    for place, text in lines:
        loop = re.fullmatch(r"--for (\w+) in (.+)", text)
        if not loop:
            yield place, text
            continue
        body = loop_body(lines, place)
        for value in loop[2].split(" | "):
            yield from unrolled((at, line.replace("${" + loop[1] + "}", value)) for at, line in body)


def split(text):
    if COMPOUND.search(text):
        return [text.removesuffix(";")]
    return [part.strip() for part in STATEMENT.findall(text) if part.strip()]


def expectation(place, text):
    word, _, rest = text.partition(" ")
    if word == "--error" and re.fullmatch(r"\d+( \d+)*", rest):
        return {"errors": tuple(map(int, rest.split()))}
    if word == "--rows":
        return {"rows": rest}
    if text == "--unordered":
        return {"unordered": True}
    raise Malformed(f"{place}: '{text}' is no valid directive")


def read_cases(name):
    cases, expected, messages = [Case(name)], {}, False
    for place, text in unrolled(logical_lines(Path(name))):
        if text.startswith("--case "):
            cases.append(Case(place, text.removeprefix("--case ")))
        elif text == "--large":
            cases[-1].large = True
        elif text == "--messages":
            messages = True
        elif text.startswith("--"):
            expected |= expectation(place, text)
        elif not text.endswith(";"):
            raise Malformed(f"{place}: end the statement with a semicolon, or indent its next line")
        else:
            cases[-1].statements += [Statement(place, part, messages=messages, **expected) for part in split(text)]
            expected = {}
    cases = [case for case in cases if case.statements]
    if expected or not cases:
        raise Malformed(f"{name}: a statement is missing at the end")
    return cases
