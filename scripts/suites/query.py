"""Splits a statement into its outermost clauses. This is no parser: a caller must expect the server to refuse a rewrite."""
import re

QUOTED = re.compile(r"""'(?:\\.|[^\\'])*'|"(?:\\.|[^\\"])*"|`[^`]*`""", re.S)
COMMENT = re.compile(rf"({QUOTED.pattern})|/\*(?!M?!).*?\*/|(?:#|--\s)[^\n]*", re.S)
CLAUSE = re.compile(r"(?i)(?<![\w.@$])(?<!for )(select|from|where|group\s+by|with\s+rollup|having|window|order\s+by|limit"
                    r"|offset|fetch|into|for\s+update|lock\s+in|procedure|returning|union|except|intersect|on\s+duplicate)\b")
OPTIONS = re.compile(r"(?i)^(\s*\b(all|distinct(row)?|high_priority|straight_join|sql_\w+_(result|rows)|sql_\w*cache)\b)*")
DIRECTION = re.compile(r"(?i)\s*\b(asc|desc)$")


def unquoted(sql: str) -> str:
    """Of the same length, with a filler between all quotes."""
    return QUOTED.sub(lambda found: f"'{'~' * (len(found[0]) - 2)}'", sql)


def outermost(sql: str) -> str:
    """Of the same length, with a filler between all quotes and parentheses."""
    pieces, depth = [], 0
    for piece in re.split(r"([()])", unquoted(sql)):
        depth -= piece == ")"
        pieces.append("~" * len(piece) if depth > 0 else piece)
        depth += piece == "("
    return "".join(pieces)


def split(text: str) -> list[str]:
    """The members of a list with commas."""
    return [text[found.start():found.end()].strip() for found in re.finditer(r"[^,]+", outermost(text))]


def plain(text: str) -> str:
    return re.sub(r"[\s`]", "", text.lower())


def without_alias(item: str, name: str) -> str:
    return re.sub(rf"""(?is)(?<=[\w)'"`])(\s*\bas\b\s*|\s+)(['"`]?){re.escape(name)}\2$""", "", item)


class Query:
    def __init__(self, sql: str) -> None:
        sql = COMMENT.sub(lambda found: found[1] or " ", sql).strip(" \t\r\n;")
        while re.fullmatch(r"\(~*\)", outermost(sql)):
            sql = sql[1:-1].strip()
        self.sql = sql
        marks = list(CLAUSE.finditer(outermost(sql)))
        ends = [mark.start() for mark in marks] + [len(sql)]
        self.head = sql[:ends[0]]
        self.clauses = [(" ".join(m[0].lower().split()), sql[m.end():end].strip()) for m, end in zip(marks, ends[1:])]

    def has(self, *keywords: str) -> bool:
        return any(keyword in keywords for keyword, _ in self.clauses)

    def clause(self, keyword: str) -> str:
        return dict(self.clauses).get(keyword, "")

    def is_compound(self) -> bool:
        return self.has("union", "except", "intersect")

    def is_distinct(self) -> bool:
        options = OPTIONS.match(self.clause("select"))
        return options is not None and "distinct" in options[0].lower()

    def only_reads(self) -> bool:
        return re.match(r"(?i)[(\s]*(select|with)\b", self.sql) is not None and ":=" not in self.sql and not self.has("into")

    def items(self) -> list[str]:
        return [] if self.is_compound() else split(OPTIONS.sub("", self.clause("returning") or self.clause("select")))

    def expressions(self, names: list[str], tables: list[str]) -> list[str]:
        """What each column of a result shows. If the statement does not say, that is the column of this name and table."""
        shown = [f"`{table}`.`{name}`".removeprefix("``.") for table, name in zip(tables, names)]
        items = self.items()
        for places in (range(min(len(items), len(names))), range(-1, -1 - min(len(items), len(names)), -1)):
            for place in places:
                if items[place].endswith("*"):
                    break
                shown[place] = without_alias(items[place], names[place])
        return shown

    def sort_terms(self) -> list[tuple[str, str]]:
        """Expressions and directions. MariaDB also sorts by GROUP BY."""
        clause = self.clause("order by")
        if not clause and not self.is_compound() and not self.is_distinct():
            clause = self.clause("group by")
        terms = [(DIRECTION.sub("", term), "".join(DIRECTION.findall(term))) for term in split(clause)]
        return [term for term in terms if term[0].lower() != "null"]

    def is_limited(self) -> bool:
        return self.has("limit", "offset", "fetch")

    def offset(self) -> int | None:
        """None: it is no literal."""
        text = self.clause("offset") or self.clause("limit").rpartition(",")[0] or "0"
        return int(text.split()[0]) if text.split()[0].isdecimal() else None

    def unlimited(self, more_items: list[str]) -> str:
        """The query for all rows in any order, with more columns."""
        pieces = [self.head]
        for keyword, text in self.clauses:
            if keyword == "select":
                text = ", ".join([re.sub(r"(?i)\b(sql_(calc_found_rows|buffer_result|\w*cache)|high_priority)\b", "", text),
                                  *more_items])
            if keyword not in ("order by", "limit", "offset", "fetch", "for update", "lock in"):
                pieces += [keyword, text]
        return " ".join(pieces)

    def assignments(self, columns: list[str]) -> list[tuple[str, str]]:
        """The columns that a write to a table with these columns sets, and their expressions."""
        shape = outermost(self.sql)
        if found := re.match(r"(?is)(?:update|insert|replace)\b.*?\bset\b(.*?)(\b(where|order|limit)\b|$)", shape):
            pairs = [member.partition("=") for member in split(self.sql[found.start(1):found.end(1)])]
            return [(plain(name).rpartition(".")[2], value) for name, _, value in pairs]
        if re.match(r"(?i)create\b", shape):
            return list(zip(reversed(columns), reversed(self.items())))
        if found := re.match(r"(?is)[^(]*\((~+)\)\s*(values?\b|select\b|\()", shape):
            columns = [plain(name) for name in split(self.sql[found.start(1):found.end(1)])]
        rows = [self.items()]
        if found := re.search(r"(?i)\bvalues?((\s*\(~*\)\s*,?)+)", shape.split("select")[0]):
            rows = [split(row[1:-1]) for row in split(self.sql[found.start(1):found.end(1)])]
        return [pair for row in rows for pair in zip(columns, row if len(row) == len(columns) else ["*"] * len(columns))]
