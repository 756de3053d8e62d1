#!/usr/bin/env bats
# Tables as MySQL's applications define them.
load sqlite

gives() { diff <(ndb-sql --format=csv -e "$1" | tr -d '\r' | tail -n +2 | paste -sd ' ') <(echo "$2"); }
refused() { # STATEMENT WORDS
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -eq 1 && $output == *"$2"* ]]
}

write_script() {
  cat >"$DIR/shops.sql" <<'EOF'
SET NAMES utf8mb4;
SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0;
DROP TABLE IF EXISTS `clerk`;
CREATE TABLE `clerk` (
  `id` int(11) NOT NULL AUTO_INCREMENT,
  `shop` int(11) DEFAULT NULL, # the clerk's shop
  PRIMARY KEY (`id`),
  CONSTRAINT `works` FOREIGN KEY (`shop`) REFERENCES `shop` (`id`) ON DELETE CASCADE ON UPDATE CASCADE,
  CONSTRAINT `positive` CHECK (`id` > 0)
) ENGINE=ndbcluster AUTO_INCREMENT=40 DEFAULT CHARSET=latin1 /*!50100 MAX_ROWS=9 */;
INSERT INTO `clerk` VALUES (1,1),(2,2),(3,1);
DROP TABLE IF EXISTS `shop`;
CREATE TABLE `shop` (
  `id` int(11) NOT NULL PRIMARY KEY,
  `head` int(11) DEFAULT NULL,
  CONSTRAINT `led` FOREIGN KEY (`head`) REFERENCES `clerk` (`id`) ON DELETE CASCADE
) ENGINE=ndbcluster;
INSERT INTO `shop` VALUES (1,1),(2,3);
/*!40014 SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS */;
EOF
}

@test "a script of tables that refer to each other loads, and loads again" {
  write_script
  ndb-sql -f "$DIR/shops.sql"
  run ndb-sql -f "$DIR/shops.sql"
  [[ $status -eq 0 && $output == *"warning: table 'clerk': MAX_ROWS has no effect"* ]]
  refused 'INSERT INTO clerk VALUES (9, 9)' "table 'shop' has no such row"
  refused 'SET foreign_key_checks=0; INSERT INTO clerk VALUES (-1, 9)' positive
  gives 'INSERT INTO clerk (shop) VALUES (2); SELECT max(id) FROM clerk' 40
  gives 'INSERT INTO clerk (shop) VALUES (2); ALTER TABLE clerk AUTO_INCREMENT=500; INSERT INTO clerk (shop) VALUES (2);
    SELECT max(id) FROM clerk' 500
  gives 'UPDATE shop SET id = 7 WHERE id = 1; SELECT id FROM clerk WHERE shop = 7 ORDER BY id' '1 3'
  gives 'DELETE FROM shop WHERE id = 7; SELECT (SELECT count(*) FROM shop), count(*) FROM clerk' 0,0
}

@test "a cycle is truncated without checks, dropped as a whole, and created again from .schema" {
  refused 'TRUNCATE clerk' 'has a foreign key'
  refused 'DROP TABLE shop' 'has a foreign key'
  gives 'SET foreign_key_checks=0; TRUNCATE clerk; INSERT INTO clerk (shop) VALUES (5); SELECT * FROM clerk' 1,5
  refused 'INSERT INTO shop VALUES (1, 2)' "table 'clerk' has no such row"
  echo .schema | ndb-sql >"$DIR/schema.sql"
  ndb-sql -e 'DROP TABLE shop, clerk, t, bank'
  ndb-sql -f "$DIR/schema.sql"
  diff <(echo .schema | ndb-sql | sort) <(sort "$DIR/schema.sql")
}

@test "a key without a parent takes only nulls, until a table that fits gets the name" {
  refused 'CREATE TABLE early (p INT REFERENCES late)' 'no such table'
  ndb-sql -e 'SET foreign_key_checks=OFF; CREATE TABLE early (p INT REFERENCES late); INSERT INTO early VALUES (1)'
  refused 'INSERT INTO early VALUES (NULL), (2)' "table 'late' has no such row"
  refused 'CREATE TABLE late (id DATE PRIMARY KEY)' 'different types'
  ndb-sql -e 'CREATE TABLE soon (id INT PRIMARY KEY); INSERT INTO soon VALUES (2); ALTER TABLE soon RENAME TO late'
  ndb-sql -e 'INSERT INTO early VALUES (2)'
  refused 'DELETE FROM late' 'refers to the row'
  printf '3\n3\n' | ndb-import --table=early --no-foreign-key-checks
  gives 'SELECT * FROM early ORDER BY p' '1 2 3 3'
  refused 'ALTER TABLE early ADD CONSTRAINT again FOREIGN KEY (p) REFERENCES shop' 'has no such row'
  ndb-sql -e 'SET foreign_key_checks=0; ALTER TABLE early ADD CONSTRAINT again FOREIGN KEY (p) REFERENCES shop'
  refused 'INSERT INTO early VALUES (2)' "table 'shop' has no such row"
}

@test "a table with rows gains and loses its primary key, and a column its members" {
  ndb-sql -e "CREATE TABLE heap (n INT, s VARCHAR(9), UNIQUE (s)); INSERT INTO heap VALUES (1, 'a'), (1, 'B'), (2, NULL)"
  refused 'ALTER TABLE heap ADD PRIMARY KEY (n)' 'has the same value'
  ndb-sql -e "DELETE FROM heap WHERE s = 'a'; ALTER TABLE heap ADD PRIMARY KEY (n)"
  refused "INSERT INTO heap VALUES (2, 'c')" 'exists'
  refused "ALTER TABLE heap MODIFY s ENUM('a','b')" "column 's'"
  ndb-sql -e "ALTER TABLE heap DROP PRIMARY KEY, MODIFY s ENUM('a','b') CHARSET ascii; ALTER TABLE heap COMMENT 'mine'"
  gives "INSERT INTO heap VALUES (2, 'A'); SELECT * FROM heap ORDER BY n, s" '1,b 2, 2,a'
}

@test "ndb-import asks for no hidden key, and checks members and JSON" {
  ndb-sql -e "CREATE TABLE seen (size ENUM('s','l'), doc JSON) CHARSET ascii"
  printf 'size,doc\nS,[1]\nS,[1]\n' >"$DIR/seen.csv"
  ndb-import --table=seen --dry-run "$DIR/seen.csv"
  ndb-import --table=seen "$DIR/seen.csv"
  run ndb-import --table=seen --max-rejects=5 <<<$'l,2\nm,3\nl,[4'
  [[ $output == *"one of 's', 'l'"* && $output == *'valid JSON'* ]]
  gives 'SELECT * FROM seen ORDER BY size' 'l,2 s,[1] s,[1]'
}

@test "the SQLite extension obeys the same definitions" {
  python <<'EOF'
import datetime
db.isolation_level = None
rows("""SELECT ndb_sql('CREATE TABLE log (p INT REFERENCES late, kind SET("a","b"), doc JSON,
                                          at TIMESTAMP ON UPDATE CURRENT_TIMESTAMP) ROW_FORMAT=FIXED')""")
assert rows("SELECT ndb_sql('SHOW WARNINGS')") == [("table 'log': ROW_FORMAT has no effect",)]
refused(db, "INSERT INTO log VALUES (9, 'a', '1', NULL)", "has no such row")
refused(db, "INSERT INTO log (doc) VALUES ('[' || hex(zeroblob(20000)))", "valid JSON")
rows("SELECT ndb_sql('SET foreign_key_checks=0')")
rows("INSERT INTO log VALUES (9, 'b,a', json_quote(hex(zeroblob(20000))), NULL)")
assert rows("SELECT * FROM log") == [(9, "a,b", '"' + "0" * 40000 + '"', None)]
rows("UPDATE log SET kind = ''")
at = datetime.datetime.fromisoformat(rows("SELECT at FROM log")[0][0])
assert abs(datetime.datetime.utcnow() - at) < datetime.timedelta(minutes=10), at
EOF
}

@test "a native backup keeps its collations, hidden keys, full replication and foreign keys" {
  mkdir "$DIR/native"
  tar -C "$DIR/native" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
  python3 - "$DIR"/native/node*/*/*.ctl <<'EOF'
import re, struct, sys
def key(name, child, column, parent):
    text = f"{parent}/{child}/{name}\0".encode()
    body = struct.pack(">III", 25, 0x10001, len(text)) + text + bytes(-len(text) % 4)
    body += struct.pack(">8I", 4, parent, 6, child, 12, 4, 13, 2)
    for number, value in ((19, 0), (21, column)):
        body += struct.pack(">II", 0x20000 + number, 4) + struct.pack("=I", value)
    return struct.pack(">II", 5, 2 + len(body) // 4) + body
for path in sys.argv[1:]:
    content = open(path, "rb").read()
    def id_of(table):
        return int.from_bytes(re.search(b"depot/def/" + table + b"\0+\x02(....)", content, re.S)[1], "big")
    parcels = id_of(b"parcels")
    open(path, "ab").write(key("on_shelf", parcels, 1, parcels) + key("unlike", parcels, 1, id_of(b"customers")))
EOF
  run ndb-restore --accept-violations "$DIR/native"
  [[ $status -eq 1 && $output == *"loses its foreign key 'unlike'"*--accept-losses* ]]
  run ndb-restore --accept-violations --accept-losses "$DIR/native"
  echo "$output"
  [[ $status -eq 0 && $output != *collation* ]]
  ndb-sql -e 'SHOW CREATE TABLE parcels' | grep -q 'STORAGE DISK'
  [[ $output == *"loses its foreign key 'unlike'"* && $output == *'NO ACTION instead of SET DEFAULT'* ]]
  ndb-sql -e 'SHOW CREATE TABLE parcels' | grep -q '"on_shelf" FOREIGN KEY ("shelf") REFERENCES .*parcels" ("id") ON DELETE CASCADE'
  ndb-sql -e 'SHOW CREATE TABLE countries' | grep -q FULLY_REPLICATED=1
  gives 'SELECT count(*) FROM customers a JOIN customers b ON a.login = upper(b.login)' 200
  gives "INSERT INTO remarks VALUES ('new', 77); SELECT * FROM remarks WHERE stars = 77" new,77
}
