#!/usr/bin/env bats
# ndb-size against the truth: each database is measured in InnoDB, and then moved into the cluster.
load ../cli/cluster
load ../cli/pages
load engine
load engine_applications

setup_file() {
  start_sql --sql-servers=1 --set=DataMemory=512M
  on 1 'SET GLOBAL default_storage_engine = InnoDB, GLOBAL innodb_flush_log_at_trx_commit = 0'
}
teardown_file() { stop_sql; }
setup() {
  new_database
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { on 1 "DROP DATABASE $DB"; }

used() { on 1 'SELECT max(used) FROM ndbinfo.memoryusage'; }
is_empty() { [ "$(used)" -lt 1000000 ]; }
within_a_quarter() {
  echo "# estimated $1, used $2" >&3
  ((4 * $1 >= 3 * $2 && 4 * $1 <= 5 * $2))
}
estimate_holds() {
  until_true is_empty
  ndb-size --format=json "$DB" >report
  jq -e '[.tables[].refused[]] == []' report
  mariadb-dump --hex-blob --skip-triggers "$DB" | sed -E 's/^\) ENGINE=[A-Za-z]+/) ENGINE=NDB/' >dump
  on 1 "DROP DATABASE $DB; CREATE DATABASE $DB"
  mariadb "$DB" <dump
  within_a_quarter "$(jq .used_bytes report)" "$(used)"
}
# application ROWS FILE..
application() {
  zcat -f "${@:2}" | mariadb --init-command="SET sql_mode = ''" "$DB"
  on 1 "SET @rows = $1; $(cat "$BATS_TEST_DIRNAME/fill_tables.sql")" >inserts
  mariadb --init-command='SET foreign_key_checks = 0' "$DB" <inserts
  estimate_holds
}

@test "the manual's example prints what it shows and is true, also on disk; its event expires rows" {
  mariadb <<'END'
CREATE DATABASE shop; USE shop;
CREATE TABLE customer (id INT PRIMARY KEY, email VARCHAR(80) UNIQUE) ENGINE=InnoDB
  SELECT seq id, concat(seq, '@example.org') email FROM seq_1_to_50000;
CREATE TABLE message (id BIGINT PRIMARY KEY, sent DATETIME, body TEXT, KEY (sent)) ENGINE=InnoDB
  SELECT seq id, now() - INTERVAL seq HOUR sent, repeat('text ', 400) body FROM seq_1_to_10000;
END
  DB=shop
  diff <(block_of DEPLOY console | sed 1d) <(block_of DEPLOY console | sed -n 's/^[$] //p' | bash | grep -v '^stays behind: the account')
  estimate_holds
  ndb-size --nodes=6 --replicas=3 --format=json shop | jq -e ".used_bytes / $(jq .used_bytes report) * 100 | round == 50"
  on 1 'ALTER TABLE message STORAGE DISK; OPTIMIZE TABLE message'
  within_a_quarter "$(jq '[.tables[].bytes_with_disk] | add' report)" "$(used)"
  on 1 'SET GLOBAL event_scheduler = ON'
  block_of SCALING sql | mariadb
  until_true gives 1 'SELECT count(*) IN (2159, 2160) FROM message' 1
}

@test "long and COMPRESSED values, full-text and global indexes, NULLs and tables without a key" {
  for table in "(id INT KEY, b LONGBLOB) SELECT seq id, repeat('x', 1000 * seq) b FROM seq_1_to_200" \
    "(id INT KEY, b TEXT, FULLTEXT (b)) SELECT seq % 999 id, group_concat(left(md5(seq), 7)) b FROM seq_1_to_50000 GROUP BY 1" \
    "(id INT KEY, b TEXT, FULLTEXT (b)) SELECT seq id, concat('the cat was with this ', seq) b FROM seq_1_to_9000" \
    "(id INT KEY, b LONGTEXT COMPRESSED) SELECT seq id, repeat(sha2(seq, 512), if(seq % 99, 9, 600)) b FROM seq_1_to_9000" \
    "(id INT KEY, n INT, KEY (n) COMMENT 'NDB_INDEX=GLOBAL') SELECT seq id, seq % 999 n FROM seq_1_to_30000" \
    "($(printf 'n%s BIGINT, ' {1..40}) u CHAR(99) UNIQUE) SELECT seq FROM seq_1_to_20000"; do
    on 1 "CREATE TABLE t $table"
    estimate_holds
    on 1 'DROP TABLE t'
  done
}

@test "it names exactly the tables that the engine refuses" {
  czech='VARCHAR(9) COLLATE utf8mb4_czech_ci'
  on 1 "SET sql_mode = ALLOW_INVALID_DATES;
    CREATE TABLE a (id INT KEY, s $czech UNIQUE, g POINT, d DATE, z DATE, KEY (z)) COMMENT 'WITH SYSTEM VERSIONING';
    INSERT INTO a (id, d, z) VALUES (1, '2020-00-01', 0);
    CREATE TABLE child (p INT REFERENCES a (id) ON UPDATE CASCADE, \`WITHOUT OVERLAPS\` TEXT UNIQUE);
    CREATE TABLE widest (id INT KEY $(printf ', c%s INT' {2..512}));
    CREATE TABLE b (id INT KEY, m DECIMAL(10) UNIQUE, d DATETIME(6), s VARCHAR(9) UNIQUE, n INT, KEY (d), KEY (n));
    INSERT INTO b (id, d) VALUES (1, '0000-00-00 10:00:00');
    CREATE TABLE hashed (s VARCHAR(20) REFERENCES b (s) ON UPDATE CASCADE, m DECIMAL(10) REFERENCES b (m), UNIQUE (s) USING HASH);
    CREATE TABLE wide (k VARCHAR(703) KEY, x VARCHAR(4000), y VARCHAR(4000), FULLTEXT (x));
    CREATE TABLE members (m ENUM('active', 'discontinued'), s VARCHAR(760), d DECIMAL(65, 38), PRIMARY KEY (m, s));
    CREATE TABLE no_members (m ENUM('active', 'discontinued') REFERENCES members (m));
    CREATE TABLE flags (encrypted CHAR(3) CHECK (encrypted = 'yes'), f FLOAT(5, 2) UNIQUE, g FLOAT REFERENCES flags (f));
    CREATE TABLE states (e ENUM('on', 'off') CHARSET latin1 KEY);
    CREATE TABLE no_charset (e ENUM('on', 'off') CHARSET utf8mb4 REFERENCES states (e));
    CREATE TABLE no_option (n INT, KEY (n) COMMENT 'NDB_INDEX=NEAR');
    CREATE TABLE no_globals (id INT KEY $(printf ", c%s INT, KEY (c%s) COMMENT 'NDB_INDEX=GLOBAL'" {1..9}{,}));
    CREATE TABLE no_decimal (m DECIMAL(11) REFERENCES b (m));
    CREATE TABLE no_fraction (d DATETIME REFERENCES b (d));
    CREATE TABLE no_suffix (n INT, id INT, FOREIGN KEY (n, id) REFERENCES b (n, id));
    CREATE TABLE no_chain (p INT REFERENCES a (id) ON UPDATE CASCADE, v INT AS (p + 1), w INT AS (v + 1), KEY (w));
    CREATE TABLE no_double (id DOUBLE AUTO_INCREMENT KEY);
    CREATE TABLE no_long_key (k VARCHAR(704) KEY, x TEXT, FULLTEXT (x));
    CREATE TABLE no_prefixes (x VARCHAR(4000), y VARCHAR(4000), KEY (x(9)), KEY (y(9)));
    CREATE TABLE no_chars (n INT $(printf ', c%s CHAR(255)' {1..30}));
    CREATE TABLE no_digest (id INT KEY, u TEXT UNIQUE $(printf ', c%s INT' {3..512}));
    CREATE TABLE no_spatial (g POINT NOT NULL, SPATIAL (g));
    CREATE TABLE no_versions (n INT KEY) WITH SYSTEM VERSIONING;
    CREATE TABLE no_period (n INT, s DATE, e DATE, PERIOD FOR p (s, e), UNIQUE (n, p WITHOUT OVERLAPS));
    CREATE TABLE no_directory (n INT) DATA DIRECTORY '$PWD';
    CREATE TABLE no_words (s $czech, FULLTEXT (s));
    CREATE TABLE no_collation (s $czech REFERENCES a (s));
    CREATE TABLE no_cascade (p INT REFERENCES a (id) ON UPDATE CASCADE, v INT AS (p + 1), KEY (v));
    CREATE TABLE no_keys (n INT $(printf ', c%s INT REFERENCES a (id)' {1..33}));
    CREATE TABLE no_columns (n INT $(printf ', c%s INT' {2..512}));
    CREATE TABLE no_room (n INT $(printf ', c%s BINARY(255)' {1..120})) ENGINE=MyISAM;
    CREATE TABLE no_stored (n INT AS (1));
    CREATE TABLE no_date (d DATE) SELECT '2021-02-30' d;
    CREATE TABLE no_month (d DATE KEY) SELECT '2021-00-01' d; CREATE DATABASE moved"
  for table in $(on 1 'SHOW TABLES'); do
    mariadb-dump --compact "$DB" "$table" |
      mariadb --init-command='SET ndb_local_tables = NDB, sql_mode = ALLOW_INVALID_DATES' moved || echo "$table"
  done >refused
  diff refused <(on 1 "SHOW TABLES LIKE 'no%'")
  diff <(sort refused) <(ndb-size "$DB" | sed -nE 's/^refused: [^.]*\.(\w+):.*/\1/p' | sort -u)
  on 1 'DROP DATABASE moved; CREATE TABLE A (n INT) ENGINE=MyISAM; CREATE TABLE m (n INT) ENGINE=MERGE UNION=(A)'
  [[ $(ndb-size "$DB") == *'A: '*'only in case'*'m: the engine MERGE'* ]]
}

@test "it names what stays behind, and what changes its meaning" {
  on 1 "CREATE DATABASE other; CREATE TABLE other.p (id INT KEY); CREATE SEQUENCE other.s;
    CREATE TABLE logins (n INT DEFAULT nextval(other.s)) ENGINE=MEMORY;
    CREATE TABLE plain (id INT KEY, f FLOAT, p INT, FOREIGN KEY (p) REFERENCES other.p (id)) SELECT 1 id, 1.5 f;

    CREATE TABLE exact (f FLOAT, s VARCHAR(2) DEFAULT '😀', q VARCHAR(2) DEFAULT '?');
    INSERT INTO exact (f) VALUES (1.2345678); CREATE VIEW other.v AS SELECT id FROM plain;
    CREATE TABLE groups_ (g INT, n INT AUTO_INCREMENT, PRIMARY KEY (g, n)) ENGINE=MyISAM;
    CREATE ROLE clerk; CREATE USER app@'%', author@localhost, stranger@localhost; GRANT SELECT ON plain TO clerk; GRANT clerk TO app@'%';
    CREATE TABLE gone (n INT); CREATE DEFINER = author@localhost VIEW broken AS SELECT n FROM gone; DROP TABLE gone;
    CREATE DEFINER = author@localhost PROCEDURE p() DELETE FROM other.p"
  ndb-size "$DB" | sed -n "s/$DB/d/g; s/dump: .*/dump/; /: /p" | grep -v 'on all databases' >report
  on 1 'DROP TABLE plain, logins; DROP DATABASE other'
  sort <<'END' | diff - <(sort report)
changes: d.groups_: unlike in MyISAM, a rollback or a failed statement undoes its writes
changes: d.groups_: a dump has no snapshot of it; change it to InnoDB first if it is written meanwhile
changes: d.groups_: n gets one AUTO_INCREMENT counter for the table, not one for each group
changes: d.exact: a dump puts '?' for each character of four bytes in the default of s; set it again afterwards
changes: d.exact: a dump rounds 1 values of f to six digits; make it a DOUBLE first
stays behind: d.logins, whose engine MEMORY keeps it on one SQL server and out of backups
stays behind: other.p, to which a foreign key of d.plain refers
stays behind: the view other.v, which names d
stays behind: the database other, which the procedure d.p names
stays behind: the database other, which the column d.logins.n names
stays behind: the view d.broken, which stops a dump
stays behind: the role 'clerk', which has privileges on what moves
stays behind: the account 'app'@'%', which has the role 'clerk'
stays behind: the account 'author'@'localhost', which is the definer of the procedure d.p
END
}

@test "it needs only SELECT, takes names as text, and explains bad input" {
  on 1 "CREATE TABLE \`é'; \`\`x\\\\! y\` (\`a\`\`\"b\` TEXT) SELECT 1; CREATE VIEW v AS SELECT 1;
        CREATE USER reader@localhost; GRANT SELECT ON $DB.* TO reader@localhost"
  ndb-size --format=json "$DB" -- --user=reader | jq -e '[.tables[].rows] == [1]'
  printf '%s\n' '[mysql]' table vertical verbose >client.cnf
  ndb-size --format=json "$DB" -- --defaults-extra-file=client.cnf | grep '"rows": 1,'
  on 1 'CREATE TABLE log (n INT); CREATE USER writer@localhost; GRANT INSERT ON log TO writer@localhost'
  run ndb-size "$DB" -- --user=writer
  [[ $status == 1 && $output == *'lacks '*log*DataMemory=*'not checked: accounts'* ]]
  ndb-size --format=json nowhere 2>&1 >/dev/null | grep 'Unknown database'
  run ndb-size nowhere
  [[ $status == 1 && $output == 'ndb-size: '*"Unknown database 'nowhere'" ]]
  run ndb-size --nodes=3 "$DB"
  [[ $status == 2 && $output == *'multiple of --replicas' ]]
  for wrong in --replicas={,0,5} --disk-saving= --format=tsv; do
    run ndb-size "$wrong" "$DB"
    [[ $status == 2 ]]
  done
}

# bats test_tags=long
@test "MediaWiki" {
  unpack mediawiki
  application 2000 usr/share/mediawiki/maintenance/tables{,-generated}.sql
}

# bats test_tags=long
@test "Zabbix, with its own rows" {
  unpack zabbix-server-mysql
  application 10 usr/share/zabbix-server-mysql/{schema,images,data}.sql.gz
}

# bats test_tags=long
@test "Roundcube" {
  unpack roundcube-core
  application 5000 usr/share/roundcube/SQL/mysql.initial.sql
}

# bats test_tags=long
@test "Cacti" {
  unpack cacti
  application 1500 usr/share/doc/cacti/cacti.sql
}

# bats test_tags=long
@test "Icinga Director, with many NULL columns" {
  unpack icingaweb2-module-director
  application 1500 usr/share/icingaweb2/modules/director/schema/mysql.sql
}
