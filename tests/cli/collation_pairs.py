"""collation_pairs.py SEED PAIRS COLLATION..: SQL that makes MariaDB compare random pairs of similar texts."""
import random
import sys
import unicodedata

LATIN1 = [bytes([b]).decode("cp1252", "ignore") or chr(b) for b in range(256)]
AWKWARD = "  \t\0aAsSßæÆeéÉ\u0301\u00a0\u00adǆﬃ\ufdfa\ufffdяЯσςΣ中가😀😁𝐀"
CONTRACTING = ["lL·\u0387", "иЙ\u0306", "เแกข", "\u0cc6\u0cc2\u0cd5", "\u0fb2\u0f71\u0f80", "\U00011347\U0001133e"]


def alphabet(charset):
    last = {"ascii": 0x7f, "latin1": 0xffff, "utf8mb3": 0xffff, "utf8mb4": 0x10ffff}[charset]
    return lambda c: ord(c) <= last and not 0xd800 <= ord(c) <= 0xdfff and (charset != "latin1" or c in LATIN1)


def text(takes, length):
    letters = ""
    script = random.choice(CONTRACTING) if random.random() < 0.2 else AWKWARD
    while len(letters) < length:
        c = random.choice([*random.choices(script, k=1 if script == AWKWARD else 9), random.choice(LATIN1),
                           chr(random.randrange(0x3400)),
                           chr(random.randrange(random.choice([0x80, 0x10000, 0x20000, 0x110000])))])
        letters += c if takes(c) else ""
    return letters


def similar(takes, a):
    cut = random.randrange(len(a) + 1)
    b = random.choice([a.upper(), a.lower(), a.casefold(), unicodedata.normalize("NFKD", a), a + " ", a[:cut],
                       a[:cut].swapcase(), a[:cut] + text(takes, 1) + a[cut + 1:], a + "  " + text(takes, 1)])
    return "".join(filter(takes, b))[:50]


def main(seed, pairs, *collations):
    random.seed(int(seed))
    print("CREATE TEMPORARY TABLE pairs (a VARBINARY(200), b VARBINARY(200), pattern VARBINARY(400)) ENGINE=MEMORY;")
    for collation in collations:
        charset = collation.split("_")[0]
        takes = alphabet(charset)
        rows = []
        for _ in range(int(pairs)):
            a = text(takes, random.randrange(7))
            b = similar(takes, a)
            pattern = "".join("\\" + c if c in "\\%_" else c for c in b) + "%"
            rows.append("(" + ", ".join(f"x'{t.encode().hex()}'" for t in (a, b, pattern)) + ")")
        x, y, like = (f"CONVERT(CONVERT({c} USING utf8mb4) USING {charset}) COLLATE {collation}"
                      for c in ("a", "b", "pattern"))
        print(f"TRUNCATE pairs; INSERT INTO pairs VALUES {', '.join(rows)};")
        print(f"SELECT '{collation}', CONCAT('0x', HEX(a)), CONCAT('0x', HEX(b)), STRCMP({x}, {y}), {x} LIKE {like}"
              " FROM pairs;")


main(*sys.argv[1:])
