"""What InnoDB overrides, calls and declares, as its source and the server's headers say."""
import re


def code_in(paths):
    text = "\n".join(path.read_text(errors="replace") for path in paths)
    return re.sub(r'"(?:\\.|[^"\\\n])*"|/\*.*?\*/|//[^\n]*', " ", text, flags=re.S)


def names(pattern, code):
    return set(re.findall(pattern, code))


def overrides_in(code):
    return names(r"(?<![~\w])(\w+)\s*\([^(){};]*\)[\s\w]*\b(?:override|final)\b", code)


def lists_in(source):
    """The names of each kind. `source` has the folders sql and storage/innobase."""
    innodb = source / "storage/innobase"
    handler = code_in([innodb / "handler/ha_innodb.cc", innodb / "handler/handler0alter.cc"])
    everything = code_in(innodb.glob("*/*.cc"))
    server = code_in([source / "sql/handler.h"])
    # The flags of tables and indexes lie between these two.
    first, end = server.index("#define HA_NO_TRANSACTIONS"), server.index("#define HA_SLOT_UNDEF")
    flags = names(r"#define\s+(HA_\w+)", server[first:end])
    return {
        "method": overrides_in(code_in([innodb / "handler/ha_innodb.h"])),
        "handlerton": names(r"innobase_hton->(\w+)\s*=(?!=)", handler),
        "call": names(r"\b(thd_\w+)\s*\(", everything),
        "flag": names(r"\bHA_\w+", handler) & flags | names(r"\bHTON_\w+", handler),
        "extra": names(r"\bHA_EXTRA_\w+", handler),
    }
