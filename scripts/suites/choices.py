"""Checks that rows are among the answers that a query permits. InnoDB lists the candidates, so its collations decide."""
import re
from collections import Counter, defaultdict
from collections.abc import Callable

from .query import Query, plain, unquoted
from .servers import Answer, Row

Ask = Callable[[str], Answer]
AGGREGATE = re.compile(r"(?i)\b(count|sum|avg|min|max|std\w*|var_\w+|variance|bit_(and|or|xor)|group_concat"
                       r"|json_\w+agg|over)\s*\(")


class Choices:
    """`canonical` removes from a row what is open within its values."""

    def __init__(self, query: Query, innodb: Answer, canonical: Callable[[Row], Row], ask: Ask) -> None:
        self.query, self.names, self.canonical, self.ask = query, innodb.names, canonical, ask
        self.expressions = query.expressions(innodb.names, innodb.tables)

    def column_of(self, term: str) -> int | None:
        if term.isdecimal():
            return int(term) - 1
        for spellings in (self.names, self.expressions):
            places = [place for place, text in enumerate(spellings) if plain(text) == plain(term)]
            if len({self.expressions[place] for place in places}) == 1:
                return places[0]
        return None

    def show_same_keys(self, expected: list[Row], rows: list[Row]) -> bool:
        """The result shows all sort keys, and they are equal at each position."""
        places = [self.column_of(term) for term, _ in self.query.sort_terms()]
        return all(place is not None and a[place] == b[place] for place in places for a, b in zip(expected, rows))

    def ranked(self, more_items: list[str]) -> list[Row]:
        """All rows before LIMIT, in order, with more columns. The last column is equal in rows whose sort keys are."""
        items, keys = list(more_items), []
        for term, direction in self.query.sort_terms():
            if re.fullmatch(r"rand\(\d*\)", plain(term)):
                break
            place = self.column_of(term)
            if place is None:
                place = len(self.names) + len(items)
                items.append(term)
            keys.append(f"c{place} {direction}")
        columns = ", ".join(f"c{place}" for place in range(len(self.names) + len(items)))
        rank = f"RANK() OVER (ORDER BY {', '.join(keys)})" if keys else "1"
        answer = self.ask(f"WITH candidates ({columns}) AS ({self.query.unlimited(items)} LIMIT 1000000) "
                          f"SELECT candidates.*, {rank} FROM candidates")
        return sorted(answer.rows, key=lambda row: int((row[-1] or b"0").replace(b"\0", b"")))  # also in UTF-16

    def ranks_of_positions(self, candidates: list[Row]) -> list[bytes | None]:
        offset = self.query.offset()
        return [] if offset is None else [row[-1] for row in candidates[offset:]]

    def are_peers(self, rows: list[Row]) -> bool:
        """Each row is a candidate of its own, with the sort key that belongs at its position."""
        candidates = self.ranked([])
        ranks = self.ranks_of_positions(candidates)
        offered = Counter((self.canonical(row[:len(self.names)]), row[-1]) for row in candidates)
        return len(rows) <= len(ranks) and Counter(zip(rows, ranks)) <= offered

    def are_from_their_groups(self, rows: list[Row]) -> bool:
        """The same, but a column without an aggregate may come from any row of its group."""
        bare = [place for place, text in enumerate(self.expressions) if not AGGREGATE.search(unquoted(text))]
        if not bare or self.query.is_compound() or (len(bare) == len(self.names) and not self.query.has("group by")):
            return False

        def aggregates(row: Row) -> Row:
            return tuple(value for place, value in enumerate(row) if place not in bare)

        member = ", ':', ".join(f"IFNULL(HEX(CONCAT({self.expressions[place]})), '-')" for place in bare)
        candidates = self.ranked([f"GROUP_CONCAT(DISTINCT CONCAT({member}))"])
        ranks = self.ranks_of_positions(candidates)
        groups = defaultdict(list)
        for row in candidates:
            members = (row[len(self.names)] or b"").decode().lower().split(",")
            groups[aggregates(self.canonical(row[:len(self.names)])), row[-1]].append(members)
        for row, rank in zip(rows, ranks):
            shown = ":".join("-" if value is None else value.hex() for place, value in enumerate(row) if place in bare)
            unused = groups[aggregates(row), rank]
            fitting = [members for members in unused if shown in members]
            if not fitting:
                return False
            unused.remove(min(fitting, key=len))
        return len(rows) <= len(ranks)

    def are_other_spellings(self, expected: list[Row], rows: list[Row]) -> bool:
        """DISTINCT or UNION has kept another of the values that are equal but for case and padding."""
        def folded(some: list[Row]) -> list[Row]:
            return [tuple(value and value.lower().rstrip(b" ") for value in row) for row in some]

        if self.query.is_limited() or len(set(folded(rows))) < len(rows) or set(folded(expected)) != set(folded(rows)):
            return False
        every = re.sub(r"(?i)\b(select|union(?!\s+all))\b(\s+distinct\b)?", r"\1 ALL ", self.query.unlimited([]))
        return self.show_same_keys(folded(expected), folded(rows)) and set(rows) <= set(self.ask(every).rows)
