"""The column types of conversions.py, and the values at their edges as SQL expressions."""
from dataclasses import dataclass, replace
from decimal import Decimal


@dataclass(frozen=True)
class Type:
    sql: str
    family: str
    edges: tuple
    candidates: tuple = ()  # further values, of which the type gets those that it can hold
    row_bytes: int = 40  # at most, in a row of the cluster
    exact: str = "NULL"  # an expression that shows what the printed value of the column {} hides
    null: str = "NULL"

    def __str__(self):
        return f"{self.sql} {self.null}"

    def not_null(self):
        return replace(self, null="NOT NULL")


def quoted(*texts):
    return tuple(f"'{text}'" for text in texts)


# Numbers that are also members, years, times and dates, or just too large for them.
INTEGERS = ("0", "1", "-1", "3", "42", "70", "128", "256", "1901", "2156", "100000", "8385959", "16777217", "20240229",
            "20240229123456", "9007199254740993")
FRACTIONS = ("0", "1", "-1", "0.5", "-0.5", "-0.004", "1.25", "2.5", "9.995", "99.99", "127.5", "255.5", "2024", "100000",
             "235959.9999995", "20240229", "0.1234567890123456789")
TEXTS = (*quoted("", " ", "a", "a  ", " a", "A\\0", "é", "€", "я", "漢", "😀", "0", "42", " 42 ", "-1", "1.5", "1e3", "300",
                 "12abc", "18446744073709551616", "red", "RED ", "blue,red", "2024-02-29", "0000-00-00", "2024-02-30",
                 "2024-12-31 23:59:59.9999995", "-838:59:59", '{"a": [1, "é"]}', "2001:db8::1",
                 "123e4567-e89b-12d3-a456-426614174000", "sixteen letters."), "concat('a', space(30))")
BYTES = ("x'00'", "x'6100'", "x'E9'", "x'81'", "x'FFFE'", "x'EDA080'", "x'9A1B2C3D111142228333444455556666'")
# The cluster lacks cp1251. Each set has its widest character, and the bytes that this takes there and in the cluster.
CHARSETS = {"latin1": ("€", 1, 3), "ascii": ("~", 1, 3), "utf8mb3": ("漢", 3, 3), "utf8mb4": ("😀", 4, 4), "cp1251": ("№", 1, 3)}
LONG_VALUE_ROW_BYTES = 600


def integer(name, bits, attribute=""):
    low, high = (0, 2**bits - 1) if attribute else (-2**(bits - 1), 2**(bits - 1) - 1)
    return Type(f"{name} {attribute}".strip(), "number", (str(low), str(high)), INTEGERS)


def fixed_point(name, digits, scale, attribute=""):
    most = "9" * (digits - scale) + "." * bool(scale) + "9" * scale
    edges = (most, f"{Decimal(1).scaleb(-scale):f}", "0" if attribute else f"-{most}")
    return Type(f"{name}({digits},{scale}) {attribute}".strip(), "number", edges, FRACTIONS, exact="{} + 0e0")


def floating_point(name, most, least):
    edges = (most, f"-{most}", least, "-0e0", "0.1", "1e15", "1e16", "16777217", "9223372036854775808e0", "1e0 / 3")
    return Type(name, "number", edges, FRACTIONS, exact="{} + 0e0")


def bit(bits):
    return Type(f"BIT({bits})", "number", ("0", "1", str(2**bits - 1), str(2**(bits - 1))), ("65", "2024"))


def stray_bytes(charset, length):
    return ("x'C3A9'", f"repeat(x'FF', {length})") if charset == "ascii" else ()


def text(name, length, charset, collation=""):
    widest, _, stored_bytes = CHARSETS[charset]
    return Type(f"{name}({length}) CHARSET {charset}" + (f" COLLATE {charset}_{collation}" if collation else ""), "string",
                (f"repeat('x', {length})", f"repeat('{widest}', {length})", *stray_bytes(charset, length)), TEXTS,
                length * stored_bytes + 4)


def long_text(name, length, charset):
    widest, own_bytes, _ = CHARSETS[charset]
    edges = (f"repeat('x', {length})", f"repeat('{widest}', {length // own_bytes})", f"concat('a', space({length - 1}))")
    edges += stray_bytes(charset, length)
    return Type(f"{name} CHARSET {charset}", "string", edges, (*TEXTS, "repeat('y', 256)"), LONG_VALUE_ROW_BYTES)


def binary(name, length):
    return Type(f"{name}({length})", "string", (f"repeat(x'FF', {length})",), TEXTS + BYTES, length + 4)


def blob(name, length):
    return Type(name, "string", (f"repeat(x'FF', {length})", f"repeat('x', {length})"), TEXTS + BYTES, LONG_VALUE_ROW_BYTES)


def temporal(name, precision, *edges):
    """An edge with {} stands for several, with fractions of a second that round up and down."""
    fractions = sorted({f".{digits[:precision]}" if precision else "" for digits in ("000000", "499999", "500000", "999999")})
    values = dict.fromkeys(edge.format(fraction) for edge in edges for fraction in fractions)
    return Type(f"{name}({precision})" if precision else name, "time", tuple(values))


def time(precision):
    return temporal("TIME", precision, *quoted("00:00:00", "-00:00:00{}", "23:59:59{}", "24:00:00", "-12:34:56", "838:59:59{}",
                                               "-838:59:59", "00:20:24"))


def datetime(precision):
    return temporal("DATETIME", precision, *quoted(
        "0000-00-00 00:00:00", "0000-00-00 12:00:00", "2020-06-00 01:02:03", "0001-01-01 00:00:00", "1969-12-31 23:59:59",
        "1970-01-01 00:00:01", "2024-02-29 00:00:00", "2024-12-31 23:59:59{}", "2038-01-19 03:14:07", "9999-12-31 23:59:59{}"))


def timestamp(precision):
    return temporal("TIMESTAMP", precision, "0", "from_unixtime(1)", "from_unixtime(1709258400)",
                    "from_unixtime(1735689599{})", "from_unixtime(2147483647{})")


def members(name, *names, charset="utf8mb4"):
    """The ENUM 0 is the error value, which a lax sql_mode stores."""
    edges = (*quoted(*names[:4], names[-1]), *(quoted(",".join(names), ",".join(names[:2])) if name == "SET" else ()))
    edges = ("0", *edges)
    return Type(f"{name}({','.join(quoted(*names))}) CHARSET {charset}", "members", tuple(dict.fromkeys(edges)),
                row_bytes=200, exact="{} + 0")


TYPES = [
    *(integer(name, bits, attribute) for attribute in ("", "UNSIGNED")
      for name, bits in (("TINYINT", 8), ("SMALLINT", 16), ("MEDIUMINT", 24), ("INT", 32), ("BIGINT", 64))),
    integer("INT(5)", 32, "ZEROFILL"), integer("INT", 32).not_null(), integer("BIGINT", 64).not_null(),
    fixed_point("DECIMAL", 5, 2), fixed_point("DECIMAL", 4, 1), fixed_point("DECIMAL", 20, 0), fixed_point("DECIMAL", 65, 30),
    fixed_point("DECIMAL", 8, 3, "UNSIGNED"), fixed_point("DECIMAL", 6, 2, "ZEROFILL"),
    floating_point("FLOAT", "3.402823466e38", "1.4e-45"), floating_point("DOUBLE", "1.7976931348623157e308", "5e-324"),
    fixed_point("FLOAT", 5, 2), fixed_point("DOUBLE", 12, 4, "UNSIGNED"),
    bit(1), bit(12), bit(64),

    text("CHAR", 4, "latin1"), text("CHAR", 40, "ascii"), text("CHAR", 10, "utf8mb3"), text("CHAR", 40, "utf8mb4"),
    text("VARCHAR", 10, "latin1"), text("VARCHAR", 300, "latin1"), text("VARCHAR", 40, "ascii"), text("VARCHAR", 40, "utf8mb3"),
    text("VARCHAR", 4, "utf8mb4"), text("VARCHAR", 40, "utf8mb4"), text("VARCHAR", 40, "utf8mb4").not_null(),
    text("VARCHAR", 40, "utf8mb4", "bin"), text("VARCHAR", 300, "utf8mb4"), text("VARCHAR", 40, "cp1251"),
    long_text("TINYTEXT", 255, "latin1"), long_text("TINYTEXT", 255, "utf8mb4"), long_text("TEXT", 65535, "latin1"),
    long_text("TEXT", 65535, "utf8mb3"), long_text("TEXT", 65535, "utf8mb4"), long_text("TEXT", 65535, "cp1251"),
    long_text("MEDIUMTEXT", 70000, "ascii"), long_text("LONGTEXT", 70000, "utf8mb4").not_null(),
    binary("BINARY", 4), binary("BINARY", 16), binary("VARBINARY", 16), binary("VARBINARY", 300),
    blob("TINYBLOB", 255), blob("BLOB", 65535), blob("MEDIUMBLOB", 70000),

    Type("DATE", "time", quoted("0000-00-00", "2020-06-00", "2020-00-00", "0001-01-01", "1969-12-31", "1970-01-01",
                                "2024-02-29", "2038-01-19", "9999-12-31")),
    time(0), time(2), time(6), datetime(0), datetime(0).not_null(), datetime(3), datetime(6),
    timestamp(0), timestamp(0).not_null(), timestamp(1), timestamp(6),
    Type("YEAR", "time", ("0", "1901", "1970", "2024", "2155")),

    *(members(name, *names) for name in ("ENUM", "SET") for names in (
        ("red", "green", "blue"), ("red", "green", "blue", "é"), ("blue", "red", "green"), ("red", "blue"))),
    members("ENUM", "red", "green", "blue").not_null(), members("ENUM", "RED", "é", "blue", charset="latin1"),
    members("ENUM", "3", "", "1", "2024-02-29"), members("SET", "red", "green", "blue", *"abcdef"),

    Type("JSON", "string", (*quoted("{}", "null", "42", "1.5", '"red"', ' {"a": [1, "é😀"]} '),
                            "json_array(repeat('x', 70000))"), row_bytes=LONG_VALUE_ROW_BYTES),
    Type("UUID", "string", quoted("00000000-0000-0000-0000-000000000000", "123e4567-e89b-12d3-a456-426614174000",
                                  "0a1b2c3d-1111-4222-8333-444455556666", "018f3c5e-7b2a-7c4d-9e1f-0123456789ab",
                                  "ffffffff-ffff-ffff-ffff-ffffffffffff")),
    Type("INET6", "string", quoted("::", "::1", "2001:db8::1", "::ffff:192.0.2.1", "ffff:" * 7 + "ffff")),
]
