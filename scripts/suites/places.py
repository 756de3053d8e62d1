"""Where the programs, MariaDB's tests and the reports are."""
import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(os.environ.get("NDB_BIN", ROOT / "build/release")).resolve()
USR = ROOT / "build/mariadb/packages/usr"
TESTS = USR / "share/mysql/mysql-test"
REPORTS = ROOT / "build/mariadb-suites"
