"""Takes the SQL statements out of a file for mariadb-test.

It follows includes, variables, conditions and loops. All connections become one, and commands that are no SQL, such as
those that run programs, are left out. Text is decoded as Latin-1, so that every byte stays as it is.
"""
import operator
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path

from .places import TESTS

LOOPS_MAX, INCLUDES_MAX = 200, 8
COMMANDS = re.compile(r"""(let|inc|dec|source|eval|evalp|send|send_eval|query|query_vertical|query_horizontal|delimiter|error
    |echo|connect|connection|disconnect|dirty_close|reap|exec|system|perl|die|skip|exit|sleep|real_sleep|ping|require|result
    |character_set|change_user|reset_connection|mkdir|rmdir|chmod|send_quit|(?:en|dis)able_\w+|replace_\w+|sync_\w+
    |\w+_results?|\w+_files?(?:_\w+)?|file_exists|save_master_pos|result_format|write_line)\b\s*(.*)""", re.I | re.S | re.X)
# These test for a feature, wait for another connection, or look into the server's files.
IDLE_INCLUDES = re.compile(r"(^|/)(have_|not_|no_|wait_|count_sessions|(big|long)_test|search_pattern|show_binlog|check[-_])")
SPECIAL_SERVER = re.compile(r"(?m)^[^#\n]*(have_debug|(restart|shutdown|kill|start)_mysqld|shutdown_server|master-slave"
                            r"|rpl_init|include/(windows|is_embedded)\.inc)")
RELATIONS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "==": operator.eq, "!=": operator.ne}
GAP = re.compile(r"(?:\s+|#[^\n]*)*")
BLOCK = re.compile(r"(?:--\s*)?(if|while)\s*\(((?:`[^`]*`|[^`{;])*)\)\s*(?:#[^\n]*\s*)*\{", re.I)


@dataclass
class Command:
    place: str
    word: str  # "query" for plain SQL
    text: str
    body: list["Command"] = field(default_factory=list)


@dataclass(frozen=True)
class Statement:
    place: str
    sql: str


def end_of_command(text: str, start: int, delimiter: str) -> int:
    pieces = re.compile(rf"""({re.escape(delimiter)})|\\.|'(?:\\.|[^\\'])*'|"(?:\\.|[^\\"])*"|`[^`]*`""", re.S)
    return next((piece.start() for piece in pieces.finditer(text, start) if piece[1]), len(text))


@lru_cache(maxsize=64)
def parse(path: Path) -> list[Command]:
    text = path.read_bytes().decode("latin1") + "\n"
    blocks: list[list[Command]] = [[]]
    at, counted, line, delimiter = 0, 0, 1, ";"
    while (gap := GAP.match(text, at)) and (at := gap.end()) < len(text):
        line, counted = line + text.count("\n", counted, at), at
        place = f"{path.name}:{line}"
        if block := BLOCK.match(text, at):
            blocks[-1].append(Command(place, block[1].lower(), block[2].strip()))
            blocks.append(blocks[-1][-1].body)
            at = block.end()
            continue
        if text[at] == "}":
            del blocks[max(len(blocks) - 1, 1):]
            at += 1
            continue
        one_line = text.startswith("--", at)
        end = text.index("\n", at) if one_line else end_of_command(text, at, delimiter)
        words, at = text[at + 2 * one_line:end].strip(" \t\r\n"), end + (1 if one_line else len(delimiter))
        known = COMMANDS.match(words)
        command = Command(place, known[1].lower(), known[2]) if known else Command(place, "query", words)
        if command.word == "delimiter":
            delimiter = command.text or ";"
        elif command.word in ("perl", "write_file", "append_file"):
            marker = [*command.text.split()[command.word != "perl":], "EOF"][0]
            at = (text + f"\n{marker}").index(f"\n{marker}", at - 1) + len(marker) + 1
        elif known or not one_line:
            blocks[-1].append(command)
    return blocks[0]


@dataclass(frozen=True)
class Script:
    suite: str
    path: Path

    @property
    def name(self) -> str:
        return f"{self.suite}.{self.path.stem}"

    def needs_special_server(self) -> bool:
        return SPECIAL_SERVER.search(self.path.read_bytes().decode("latin1")) is not None


class Interpreter:
    """`evaluate` returns the first value of a query that stands in backticks."""

    def __init__(self, script: Script, variables: dict[str, str], evaluate: Callable[[Statement], str]) -> None:
        self.script, self.variables, self.evaluate = script, dict(variables), evaluate

    def statements(self) -> Iterator[Statement]:
        return self.run(parse(self.script.path), 0)

    def expand(self, text: str) -> str:
        return re.sub(r'\\([$\\"])|\$(\w+)', lambda found: found[1] or self.variables.get(found[2], ""), text)

    def value(self, place: str, text: str) -> str:
        text = text.strip()
        if text.startswith("`"):
            return self.evaluate(Statement(place, self.expand(text[1:-1])))
        return "" if text.startswith("query_get_value") else self.expand(text)

    def holds(self, command: Command) -> bool:
        if compared := re.fullmatch(r"(\$\w+)\s*([<>]=?|[=!]=)(.*)", command.text, re.S):
            left, right = (self.value(command.place, side).strip("'\"") for side in (compared[1], compared[3]))
            relation = RELATIONS[compared[2]]
            numbers = re.fullmatch(r"-?\d+ -?\d+", f"{left} {right}")
            return bool(relation(int(left), int(right)) if numbers else relation(left, right))
        return (self.value(command.place, command.text.lstrip("!")) in ("", "0")) == command.text.startswith("!")

    def included(self, name: str) -> list[Command]:
        files = [folder / name for folder in (self.script.path.parent, TESTS) if (folder / name).is_file()]
        return parse(files[0]) if files and not IDLE_INCLUDES.search(name) else []

    def run(self, commands: list[Command], depth: int) -> Iterator[Statement]:
        for command in commands:
            word, text = command.word, command.text
            if word in ("if", "while"):
                for _ in range(LOOPS_MAX if word == "while" else 1):
                    if not self.holds(command):
                        break
                    yield from self.run(command.body, depth)
            elif word == "let":
                name, value = text.partition("=")[::2]
                self.variables[name.strip().lstrip("$")] = self.value(command.place, value)
            elif word in ("inc", "dec") and re.fullmatch(r"-?\d+", number := self.expand(text)):
                self.variables[text.lstrip("$")] = str(int(number) + (1 if word == "inc" else -1))
            elif word == "source" and depth < INCLUDES_MAX:
                yield from self.run(self.included(self.expand(text)), depth + 1)
            elif text and "eval" in word:
                yield Statement(command.place, self.expand(text))
            elif text and (word == "send" or word.startswith("query")):
                yield Statement(command.place, text)
