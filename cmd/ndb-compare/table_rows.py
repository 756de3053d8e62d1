"""Compares the rows of one table. The servers compute the checksums, so only the keys of suspect rows travel."""
from collections import Counter, defaultdict
from dataclasses import dataclass
from typing import Iterator, NamedTuple

from definitions import Name
from mariadb_session import Refusal, Row, Session, literal, quoted

CHUNK_ROWS = 100_000
FETCHED_ROWS_MAX = 10_000  # of one server; this bounds the memory
BUCKET_DIGITS = 3  # of the hash of a key, for each step of the search
INLINE_BYTES_MAX = 1024
SHOWN_CHARACTERS = 80
INTEGERS = ("tinyint", "smallint", "mediumint", "int", "bigint")
PRINTED_EXACTLY = (*INTEGERS, "decimal", "year", "date", "time", "datetime", "timestamp")
PRINTED_AS_TEXT = ("uuid", "inet4", "inet6")

Pair = tuple[Session, Session]


def ask_both(sessions: Pair, statement: str) -> tuple[list[Row], list[Row]]:
    for session in sessions:
        session.send(statement)
    try:
        first = sessions[0].receive()
    except Refusal:
        sessions[1].receive()
        raise
    return first, sessions[1].receive()


@dataclass
class Column:
    name: str
    type: str
    charset: str | None
    is_nullable: bool
    is_short: bool
    needs_conversion: bool = False

    def merged_with(self, other: "Column") -> "Column":
        is_recoded = None not in (self.charset, other.charset) and self.charset != other.charset
        return Column(self.name, self.type, self.charset, self.is_nullable or other.is_nullable,
                      self.is_short and other.is_short, is_recoded)

    def value(self) -> str:
        name = quoted(self.name)
        if self.type in ("float", "double"):
            return f"CAST({name} AS DOUBLE)"  # their own texts are rounded
        if self.type in PRINTED_AS_TEXT:
            return f"CAST({name} AS CHAR)"
        return f"CONVERT({name} USING utf8mb4)" if self.needs_conversion else name

    def is_scalar(self) -> bool:
        return self.type in (*PRINTED_EXACTLY, *PRINTED_AS_TEXT, "float", "double")

    def pieces(self) -> list[str]:
        """Joined by commas, they tell any two rows apart. A long value is hashed first, since a text has a limit."""
        value = self.value()
        pieces = [f"ISNULL({quoted(self.name)})"] if self.is_nullable else []
        if self.type == "enum":
            pieces.append(f"{quoted(self.name)} = 0")  # the value of an error looks like an empty member
        if self.is_scalar():
            return [*pieces, value]
        if self.is_short:
            return [*pieces, f"LENGTH({value})", f"CAST({value} AS BINARY)"]
        return [*pieces, f"SHA1({value})"]

    def shown(self) -> str:
        value = self.value()
        if self.type in (*INTEGERS, "decimal", "float", "double"):
            return f"CONCAT({value})"
        if self.is_scalar() or self.charset:
            return f"QUOTE(CONVERT(LEFT({value}, {SHOWN_CHARACTERS}) USING utf8mb4))"
        return f"CONCAT('0x', HEX(LEFT({value}, {SHOWN_CHARACTERS // 2})))"


def hash_of(columns: list[Column]) -> str:
    pieces = [piece for column in columns for piece in column.pieces()] or ["''"]
    return f"SHA1(CONCAT_WS(',', {', '.join(pieces)}))"


def column_of(row: Row) -> Column:
    name, type, charset, is_nullable, is_short = row
    return Column(name, type, None if charset == "NULL" else charset, is_nullable == "1", is_short == "1")


class Tally(NamedTuple):
    rows: int = 0
    checksum: int = 0


class Chunk(NamedTuple):
    condition: str
    source: Tally
    target: Tally

    def rows(self) -> int:
        return max(self.source.rows, self.target.rows)


class RowDifference(NamedTuple):
    key: dict[str, str]  # SQL literals; all columns if the table has no primary key
    on_source: int  # rows with that key
    on_target: int


class TableRows:
    """It compares the stored columns that both tables have."""

    def __init__(self, sessions: Pair, name: Name) -> None:
        self._sessions = sessions
        self._table = name.sql()
        ask_both(sessions, f"SELECT 1 FROM {self._table} LIMIT 0")  # its lock keeps the definition as it is
        here = f"table_schema = {literal(name.database)} AND table_name = {literal(name.own)}"
        here += f" AND BINARY table_name = {literal(name.own)}"
        own, others = ask_both(
            sessions, "SELECT column_name, data_type, character_set_name, is_nullable = 'YES', "
            f"coalesce(character_octet_length <= {INLINE_BYTES_MAX}, 0) FROM information_schema.columns "
            f"WHERE {here} AND extra NOT LIKE '%VIRTUAL%' ORDER BY ordinal_position")
        theirs = {row[0]: column_of(row) for row in others}
        columns = {row[0]: column_of(row).merged_with(theirs[row[0]]) for row in own if row[0] in theirs}
        key, their_key = ask_both(
            sessions, "SELECT column_name, collation IS NOT NULL FROM information_schema.statistics "
            f"WHERE {here} AND index_name = 'PRIMARY' ORDER BY seq_in_index")
        names = [part for part, _ in key]
        has_key = bool(key) and names == [part for part, _ in their_key] and set(names) <= set(columns)
        self._key = [columns[part] for part in names] if has_key else list(columns.values())
        self._row_hash, self._key_hash = hash_of(list(columns.values())), hash_of(self._key)
        self._tally = f"COUNT(*), COALESCE(SUM(CRC32({self._row_hash})), 0)"
        is_ordered = has_key and key[0][1] == their_key[0][1] == "1"
        self._has_ranges = is_ordered and self._key[0].type in INTEGERS and theirs[names[0]].type in INTEGERS

    def _ranges(self, estimated_rows: int) -> list[str]:
        """Other keys than integers may have another order on each server."""
        if not self._has_ranges or estimated_rows < 2 * CHUNK_ROWS:
            return ["TRUE"]
        column = quoted(self._key[0].name)
        ends = self._sessions[0].rows(f"SELECT MIN({column}), MAX({column}) FROM {self._table}")[0]
        least, most = (0 if end == "NULL" else int(end) for end in ends)
        count = estimated_rows // CHUNK_ROWS
        bounds = sorted({least + (most - least) * n // count for n in range(1, count)})
        lower = ["TRUE", *(f"{column} >= {bound}" for bound in bounds)]
        upper = [*(f"{column} < {bound}" for bound in bounds), "TRUE"]
        return [f"{first} AND {second}" for first, second in zip(lower, upper)]

    def chunks(self, estimated_rows: int) -> Iterator[Chunk]:
        for condition in self._ranges(estimated_rows):
            answers = ask_both(self._sessions, f"SELECT {self._tally} FROM {self._table} WHERE {condition}")
            yield Chunk(condition, *(Tally(*map(int, rows[0])) for rows in answers))

    def differences(self, chunk: Chunk) -> Iterator[RowDifference]:
        return self._fetch(chunk.condition) if chunk.rows() <= FETCHED_ROWS_MAX else self._search(chunk.condition, "")

    def _search(self, condition: str, prefix: str) -> Iterator[RowDifference]:
        """Divides the rows whose keys have hashes with this prefix into buckets."""
        bucket = f"LEFT({self._key_hash}, {len(prefix) + BUCKET_DIGITS})"
        narrowed = f"{condition} AND {self._key_hash} LIKE '{prefix}%'" if prefix else condition
        answers = ask_both(self._sessions, f"SELECT {bucket}, {self._tally} FROM {self._table} WHERE {narrowed} GROUP BY 1")
        source, target = ({row[0]: Tally(*map(int, row[1:])) for row in rows} for rows in answers)
        buckets = sorted(source | target)
        if len(buckets) == 1:  # copies of one row
            yield from self._fetch(narrowed)
            return
        batches: list[list[str]] = []
        room = 0
        for name in buckets:
            chunk = Chunk(name, source.get(name, Tally()), target.get(name, Tally()))
            if chunk.source == chunk.target:
                continue
            if chunk.rows() > FETCHED_ROWS_MAX:
                yield from self._search(condition, name)
                continue
            if chunk.rows() > room:
                batches.append([])
                room = FETCHED_ROWS_MAX
            batches[-1].append(f"'{name}'")
            room -= chunk.rows()
        for batch in batches:
            yield from self._fetch(f"{condition} AND {bucket} IN ({', '.join(batch)})")

    def _fetch(self, condition: str) -> Iterator[RowDifference]:
        answers = ask_both(self._sessions, f"SELECT {self._key_hash}, {self._row_hash}, COUNT(*) FROM {self._table} "
                                           f"WHERE {condition} GROUP BY 1, 2")
        rows: dict[str, tuple[Counter[str], Counter[str]]] = defaultdict(lambda: (Counter(), Counter()))
        for side, answer in enumerate(answers):
            for key, row, copies in answer:
                rows[key][side][row] += int(copies)
        differing = [key for key, (source, target) in rows.items() if source != target]
        for key, values in self._keys_of(condition, differing).items():
            shown = {column.name: value for column, value in zip(self._key, values)}
            yield RowDifference(shown, *(copies.total() for copies in rows[key]))

    def _keys_of(self, condition: str, hashes: list[str]) -> dict[str, Row]:
        if not hashes:
            return {}
        listed = ", ".join(f"'{key}'" for key in hashes)
        shown = ", ".join([self._key_hash, *(column.shown() for column in self._key)])
        answers = ask_both(self._sessions, f"SELECT DISTINCT {shown} FROM {self._table} "
                                           f"WHERE {condition} AND {self._key_hash} IN ({listed})")
        in_natural_order = sorted(answers[0] + answers[1], key=lambda row: [(len(value), value) for value in row[1:]])
        return {row[0]: row[1:] for row in in_natural_order}
