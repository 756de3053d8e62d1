"""The schema of a lending library, for wide.tsv: rows with TEXT and JSON, UUIDs, triggers, routines and full text."""
import sys
import time
from collections.abc import Callable
from pathlib import Path

from harness import Database, Session

SCHEMA = """
CREATE TABLE members (id INT PRIMARY KEY AUTO_INCREMENT, token CHAR(36) NOT NULL UNIQUE, card VARCHAR(200) NOT NULL UNIQUE,
                      branch INT, visits INT DEFAULT 0, settings JSON, remarks TEXT, KEY (branch));
CREATE TABLE books (id BIGINT PRIMARY KEY AUTO_INCREMENT, branch INT, donor INT, holder INT, status ENUM('lent', 'in'),
                    floor TINYINT, bought DATETIME, loans INT DEFAULT 0, title VARCHAR(250), blurb TEXT, details JSON,
                    KEY (status), KEY (branch, bought), KEY (holder), KEY (floor), FOREIGN KEY (donor) REFERENCES members (id));
CREATE TABLE reviews (id CHAR(40) PRIMARY KEY, book BIGINT, written DATE, opinion TEXT, KEY (book, written),
                      FOREIGN KEY (book) REFERENCES books (id) ON DELETE CASCADE);
CREATE TABLE wishes (id BIGINT PRIMARY KEY AUTO_INCREMENT, member INT, title VARCHAR(250), reason TEXT, KEY (member));
CREATE TABLE copies (book BIGINT, number INT, PRIMARY KEY (book, number));
CREATE TABLE subjects (id INT PRIMARY KEY, broader INT, FOREIGN KEY (broader) REFERENCES subjects (id) ON DELETE CASCADE);
CREATE TABLE shelves (first_book INT PRIMARY KEY, room INT);
CREATE TABLE fees (id INT PRIMARY KEY, cents INT, currency CHAR(3));
CREATE TABLE journal (id BIGINT PRIMARY KEY AUTO_INCREMENT, fee INT, cents INT);
CREATE TABLE chapters (id INT PRIMARY KEY, opened INT, content MEDIUMTEXT);
CREATE TABLE recordings (id INT PRIMARY KEY, sound LONGBLOB);
CREATE TABLE abstracts (id INT PRIMARY KEY, hits INT, content TEXT, FULLTEXT (content));
CREATE SEQUENCE receipts;
INSERT INTO members SELECT seq, uuid(), concat('card', seq), seq % 200, 0, json_object('mail', seq % 2), repeat('ok ', seq % 60)
  FROM seq_1_to_5000;
INSERT INTO books SELECT seq, if(seq % 2, 0, seq DIV 2 % 100), 1 + seq * 37 % 5000, seq % 400, if(seq % 25, 'in', 'lent'),
  seq % 4, '2020-01-01' + INTERVAL seq HOUR, 0, sha(seq), repeat(md5(seq), 6 + seq % 32),
  json_object('cover', if(seq % 450, 'paper', 'cloth'), 'pages', seq % 700) FROM seq_1_to_20000;
INSERT INTO reviews SELECT sha(seq), 1 + seq % 10000, '2020-01-01' + INTERVAL seq DIV 30 DAY, repeat('fine ', 10 + seq % 60)
  FROM seq_1_to_30000;
INSERT INTO copies SELECT 1 + seq DIV 2, seq % 2 FROM seq_0_to_39999;
INSERT INTO subjects SELECT seq, if(seq > 7800, seq - 1, nullif(seq DIV 5, 0)) FROM seq_1_to_8000;
INSERT INTO shelves SELECT seq * 10, seq % 40 FROM seq_0_to_2999;
INSERT INTO fees SELECT seq, 50, 'eur' FROM seq_1_to_5000;
INSERT INTO chapters SELECT seq, 0, repeat(sha(seq), 1200) FROM seq_1_to_200;
INSERT INTO recordings VALUES (1, repeat('la', 7 << 20));
INSERT INTO abstracts
  SELECT seq, 0, concat('study of field', seq % 7, ' by author', seq % 2000, if(seq % 2, ' theory', ' practice'))
  FROM seq_1_to_10000;
CREATE TRIGGER spell BEFORE INSERT ON fees FOR EACH ROW SET NEW.currency = lower(NEW.currency);
CREATE TRIGGER record AFTER UPDATE ON fees FOR EACH ROW INSERT INTO journal (fee, cents) VALUES (NEW.id, NEW.cents - OLD.cents);
CREATE FUNCTION card_of(member INT) RETURNS VARCHAR(200) READS SQL DATA RETURN (SELECT card FROM members WHERE id = member);
CREATE PROCEDURE charge()
  BEGIN START TRANSACTION; FOR i IN 1..200 DO INSERT INTO journal (fee) VALUES (i); END FOR; COMMIT; END;
ANALYZE TABLE members, books, reviews, copies, subjects, shelves, fees, chapters, abstracts
"""


def load(database: Database) -> None:
    session = Session(database)
    for statement in SCHEMA.split(";\n"):
        session.rows(statement)


def processor_clock(database: Database) -> Callable[[], float]:
    """Counts the seconds that all servers of the database's sandbox have run."""
    own = Session(database).rows("SELECT @@pid_file")[0][0]
    others = [path for folder in list(Path(own).parents)[:3] for path in folder.glob("ndb_*.pid")]
    if not others:
        sys.exit("processor time can be measured only on a server of ndb-sandbox")
    return clock_of([int(Path(path).read_text(encoding="ascii").split()[0]) for path in (own, *others)])


def clock_of(pids: list[int]) -> Callable[[], float]:
    """Counts the seconds that these processes have run."""
    clocks = [-8 * pid - 6 for pid in pids]  # Linux's results of clock_getcpuclockid(3)

    def read() -> float:
        time.sleep(0.001)  # a thread's time counts only once it is idle
        return sum(time.clock_gettime(clock) for clock in clocks)
    return read
