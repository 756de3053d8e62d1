#!/usr/bin/env bats
# Conditions that go to a key, an index or a filter keep SQLite's affinities and collations.
load sqlite

@test "random conditions on mixed types and collations find the rows that a local table has" {
  python3 "$BATS_TEST_DIRNAME/differential.py" --mixed --statements "${NDB_STATEMENTS:-1500}" --seed "${NDB_SEED:-1}"
}

@test "IN looks texts up beside comparisons under other collations; a row value that would lose rows is refused" {
  python <<'EOF'
rows("""SELECT ndb_sql('CREATE TABLE z (zip VARCHAR(8) PRIMARY KEY, city VARCHAR(9), day DATE);
  INSERT INTO z VALUES (''01067'', ''Dresden'', ''2026-01-01''), (''10115'', ''Berlin'', ''2026-01-01''), (''x'', NULL, NULL)')""")
db.executescript("CREATE TABLE n (v INT, city TEXT); INSERT INTO n VALUES (1067, 'Dresden')")
seen = []
db.create_function("sees", 1, lambda city: seen.append(city) or 1)
assert rows("""SELECT zip FROM z WHERE sees(city) AND zip IN (?, ?, 'y') AND day = '2026-01-01' AND city = 'berlin' COLLATE NOCASE
               ORDER BY zip COLLATE NOCASE LIMIT 5""", "10115", 1067) == [("10115",)]
assert seen == ["Berlin"], seen
refused(db, "SELECT zip FROM z WHERE (zip, city) IN (SELECT v, city FROM n)", "put a +")
assert rows("SELECT zip FROM z WHERE (+zip, city) IN (SELECT v, city FROM n)") == [("01067",)]
EOF
}
