"""The axes of read_matrix.py: what can read a table, and where it can stand.

Everything reads `v` from row 1 of `src`, which is 1, 2 or 3, and shows it in its result, in @v or in the table `sink`.
In a text, {value} stands for an expression that reads it, and {table} for a table that has it.
"""
from dataclasses import dataclass

SCHEMA = [
    "CREATE TABLE src (id INT PRIMARY KEY, k INT, v INT, pad INT, KEY (k))",
    "CREATE TABLE sink (id INT PRIMARY KEY, v INT)",
    "CREATE TABLE fired (id INT PRIMARY KEY, v INT)",
    "CREATE TABLE other (id INT PRIMARY KEY, v INT)",
    "INSERT INTO src VALUES (1, 1, 1, 0)",
    "INSERT INTO other VALUES (1, 0), (2, 0), (3, 0)",
    "CREATE ALGORITHM = MERGE VIEW merged AS SELECT * FROM src",
    "CREATE ALGORITHM = TEMPTABLE VIEW copied AS SELECT * FROM src",
    "CREATE VIEW nested AS SELECT 1 AS id, (SELECT v FROM src WHERE id = 1) AS v",
    "CREATE PROCEDURE keep(n INT) SET @v = n",
    "CREATE FUNCTION one() RETURNS INT RETURN 1",
    "CREATE TRIGGER listed BEFORE DELETE ON other FOR EACH ROW DO 1",
    "CREATE EVENT listed ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1",
    "SET sql_mode = ORACLE",
    "CREATE PACKAGE listed AS PROCEDURE p; END",
    "CREATE PACKAGE BODY listed AS PROCEDURE p AS BEGIN NULL; END; END",
    "SET sql_mode = DEFAULT",
    "SELECT 9 INTO OUTFILE '${dir}/row'",
]

# The first of each is the plain form.
TABLES = {"table": "src", "view": "merged", "temptable view": "copied", "subquery of a view": "nested",
          "derived table": "(SELECT * FROM src LIMIT 9)"}
VALUES = {
    "subquery": "(SELECT v FROM src WHERE id = 1)",
    **{name: f"(SELECT v FROM {table} s WHERE id = 1)" for name, table in TABLES.items() if name != "table"},
    "aggregate": "(SELECT max(v) FROM src)",
    "index": "(SELECT v FROM src FORCE INDEX (k) WHERE k = 1)",
    "IN": "(SELECT max(seq) FROM seq_1_to_3 WHERE seq IN (SELECT v FROM src))",
    "UNION": "(SELECT v FROM src UNION SELECT 0 ORDER BY 1 DESC LIMIT 1)",
    "WITH": "(WITH c AS (SELECT v FROM src) SELECT v FROM c)",
    "shared subquery": "(SELECT v FROM src WHERE id = 1 LOCK IN SHARE MODE)",
    "exclusive subquery": "(SELECT v FROM src WHERE id = 1 FOR UPDATE)",
}


@dataclass
class Kind:
    """The traits say where it cannot stand, or what it needs:

    rows      it has a result, so it stands in no function, trigger or event
    top       it stands in no stored program
    plain     it takes only the plain form of its read; most of these define a table in each cell
    open      its result is the engine's own, such as a plan; only @v and the waits count
    eager     NDB does not wait for the writer, as the manual says
    eager10   the same, but only in MariaDB 10
    logged    a replica executes it
    """
    name: str
    command: str  # as in the server's counters Com_*; empty for an instruction of a stored program
    text: str
    traits: str = ""
    first: str = ""
    then: str = ""

    def has(self, *traits):
        return any(trait in self.traits.split() for trait in traits)


SHOWN = {
    "charsets": "CHARSET", "collations": "COLLATION", "databases": "DATABASES", "events": "EVENTS",
    "fields": "COLUMNS FROM sink", "function_status": "FUNCTION STATUS", "generic": "USER_VARIABLES",
    "keys": "KEYS FROM sink", "open_tables": "OPEN TABLES",
    "package_status": "PACKAGE STATUS", "package_body_status": "PACKAGE BODY STATUS", "plugins": "PLUGINS SONAME",
    "procedure_status": "PROCEDURE STATUS", "status": "STATUS", "table_status": "TABLE STATUS", "tables": "TABLES",
    "triggers": "TRIGGERS", "variables": "VARIABLES",
}
MADE = "SELECT v FROM made; DROP TABLE IF EXISTS made"
TEMPORARY = "SELECT v FROM made; DROP TEMPORARY TABLE IF EXISTS made"
HANDLER = {"traits": "rows top", "first": "HANDLER src OPEN", "then": "HANDLER src CLOSE"}

STATEMENTS = [
    Kind("SELECT", "select", "SELECT v FROM {table} s WHERE id = 1", "rows"),
    Kind("SELECT of a join", "select", "SELECT s.v FROM sink STRAIGHT_JOIN {table} s USING (id)", "rows"),
    Kind("SELECT of a value", "select", "SELECT {value} AS v", "rows"),
    Kind("SELECT HIGH_PRIORITY", "select", "SELECT HIGH_PRIORITY v FROM {table} s", "rows"),
    Kind("SELECT INTO", "select", "SELECT v INTO @v FROM {table} s WHERE id = 1"),
    Kind("SELECT IN SHARE MODE", "select", "SELECT v INTO @v FROM {table} s WHERE id = 1 LOCK IN SHARE MODE"),
    Kind("SELECT FOR UPDATE", "select", "SELECT v INTO @v FROM {table} s WHERE id = 1 FOR UPDATE"),
    Kind("SELECT SKIP LOCKED", "select", "SELECT max(v) INTO @v FROM {table} s FOR UPDATE SKIP LOCKED"),
    Kind("SELECT FOR UPDATE of another table", "select", "SELECT {value} INTO @v FROM sink WHERE id = 1 FOR UPDATE"),
    Kind("VALUES", "select", "SELECT 0 AS v UNION VALUES ({value})", "rows"),
    Kind("DO", "do", "DO @v := {value}"),
    Kind("SET", "set_option", "SET @v = {value}"),
    Kind("SET SESSION", "set_option", "SET default_week_format = {value}",
         then="SELECT @@default_week_format; SET default_week_format = 0"),
    Kind("CALL", "call_procedure", "CALL keep({value})"),
    Kind("INSERT", "insert", "INSERT INTO sink VALUES (9, {value})", "logged"),
    Kind("INSERT of two rows", "insert", "INSERT IGNORE INTO sink VALUES (8, 0), (9, {value})", "logged"),
    Kind("INSERT RETURNING", "insert", "INSERT INTO sink VALUES (9, 0) RETURNING {value} AS v", "rows"),
    Kind("upsert", "insert", "INSERT INTO sink VALUES (1, 0) ON DUPLICATE KEY UPDATE v = {value}", "logged"),
    Kind("upsert of the row", "insert", "INSERT INTO src (id) VALUES (1) ON DUPLICATE KEY UPDATE pad = 9 + (@v := v)"),
    Kind("INSERT SELECT", "insert_select", "INSERT INTO sink SELECT 9, v FROM {table} s", "logged"),
    Kind("INSERT SELECT of a value", "insert_select", "INSERT INTO sink SELECT 9, {value}", "logged"),
    Kind("REPLACE", "replace", "REPLACE INTO sink VALUES (1, {value})", "logged"),
    Kind("REPLACE SELECT", "replace_select", "REPLACE INTO sink SELECT 1, v FROM {table} s", "logged"),
    Kind("REPLACE SELECT of a value", "replace_select", "REPLACE INTO sink SELECT 1, {value}", "logged"),
    Kind("UPDATE SET", "update", "UPDATE sink SET v = {value} WHERE id = 1", "logged"),
    Kind("UPDATE WHERE", "update", "UPDATE sink SET v = 9 WHERE id IN (SELECT v FROM {table} s)", "logged"),
    Kind("UPDATE of the row", "update", "UPDATE src SET pad = 9 + v WHERE id = 1", "logged", then="SELECT pad FROM src"),
    Kind("UPDATE of a join", "update_multi", "UPDATE sink JOIN {table} s USING (id) SET sink.v = s.v", "logged"),
    Kind("UPDATE of a join to a value", "update_multi", "UPDATE sink JOIN fired USING (id) SET sink.v = {value}", "logged"),
    Kind("DELETE", "delete", "DELETE FROM sink WHERE id = {value}", "logged"),
    Kind("DELETE RETURNING", "delete", "DELETE FROM sink WHERE id = 1 RETURNING {value} AS v", "rows"),
    Kind("DELETE of a join", "delete_multi", "DELETE sink FROM sink JOIN {table} s ON sink.id = s.v", "logged"),
    Kind("DELETE of a join by a value", "delete_multi", "DELETE sink FROM sink, fired WHERE sink.id = {value}", "logged"),
    Kind("LOAD DATA", "load", "LOAD DATA INFILE '${dir}/row' INTO TABLE sink (id) SET v = {value}", "top"),
    Kind("CREATE SELECT", "create_table", "CREATE TABLE made SELECT v FROM {table} s", "rows plain", then=MADE),
    Kind("CREATE SELECT in another engine", "create_table", "CREATE TABLE made ENGINE = MEMORY SELECT {value} AS v", "rows",
         then=MADE),
    Kind("CREATE TEMPORARY SELECT", "create_temporary_table", "CREATE TEMPORARY TABLE made SELECT v FROM {table} s",
         then=TEMPORARY),
    Kind("CREATE TEMPORARY SELECT of a value", "create_temporary_table", "CREATE TEMPORARY TABLE made SELECT {value} AS v",
         then=TEMPORARY),
    Kind("CREATE VIEW", "create_view", "CREATE VIEW seen AS SELECT {value} AS v", "rows plain", then="DROP VIEW seen"),
    Kind("EXPLAIN SELECT", "select", "EXPLAIN SELECT v FROM {table} s WHERE id = 1", "rows open"),
    Kind("EXPLAIN UPDATE", "update", "EXPLAIN UPDATE sink SET v = 9 WHERE id = {value}", "rows open plain"),
    Kind("ANALYZE SELECT", "select", "ANALYZE SELECT 1 FROM sink WHERE v < (@v := {value})", "rows open"),
    Kind("ANALYZE UPDATE", "update", "ANALYZE UPDATE sink SET v = {value} WHERE id = 1", "rows open"),
    Kind("ANALYZE DELETE", "delete", "ANALYZE DELETE FROM sink WHERE id = {value}", "rows open"),
    Kind("HANDLER by key", "ha_read", "HANDLER src READ `PRIMARY` = (1)", **HANDLER),
    Kind("HANDLER by index", "ha_read", "HANDLER src READ k FIRST", **HANDLER),
    Kind("HANDLER by scan", "ha_read", "HANDLER src READ FIRST", **HANDLER),
    Kind("CHECKSUM TABLE", "checksum", "CHECKSUM TABLE src", "rows"),
    Kind("CHECK TABLE", "check", "CHECK TABLE src", "rows top"),
    Kind("ANALYZE TABLE", "analyze", "ANALYZE TABLE src PERSISTENT FOR COLUMNS (v) INDEXES ()", "rows open plain",
         then="SELECT max_value FROM mysql.column_stats WHERE db_name = database() AND column_name = 'v'"),
    Kind("OPTIMIZE TABLE", "optimize", "OPTIMIZE TABLE src", "rows top open plain eager", then="SELECT v FROM src"),
    Kind("REPAIR TABLE", "repair", "REPAIR TABLE src", "rows top open plain eager10", then="SELECT v FROM src"),
    Kind("ALTER TABLE", "alter_table", "ALTER TABLE src FORCE, ALGORITHM = COPY", "top plain", then="SELECT v FROM src"),
    Kind("CREATE INDEX", "create_index", "CREATE INDEX v ON src (v)", "top plain",
         then="SELECT v FROM src FORCE INDEX (v) WHERE v > 0; DROP INDEX v ON src"),
    Kind("DROP INDEX", "drop_index", "DROP INDEX k ON src", "top plain", then="SELECT v FROM src; CREATE INDEX k ON src (k)"),
    *(Kind(f"SHOW {what}", f"show_{command}", f"SHOW {what} WHERE (@v := {{value}}) < 0",
           "rows" if command == "tables" else "rows plain") for command, what in SHOWN.items()),
]

# One for each class sp_instr_* that evaluates an expression or opens a query, and for each syntax that leads to it.
INSTRUCTIONS = [Kind(name, "", text) for name, text in {
    "DECLARE DEFAULT": "BEGIN DECLARE n INT DEFAULT {value}; SET @v = n; END",
    "SET of a local": "BEGIN DECLARE n INT; SET n = {value}; SET @v = n; END",
    "SET of a field": "BEGIN DECLARE r ROW (n INT); SET r.n = {value}; SET @v = r.n; END",
    "SET of a field by name": "BEGIN DECLARE r ROW TYPE OF other; SET r.v = {value}; SET @v = r.v; END",
    "SELECT INTO a local": "BEGIN DECLARE n INT; SELECT v INTO n FROM {table} s WHERE id = 1; SET @v = n; END",
    "IF": "IF (@v := {value}) THEN DO 1; END IF",
    "IF EXISTS": "IF EXISTS (SELECT 1 FROM {table} s WHERE v > 1) THEN SET @v = 2; ELSE SET @v = 1; END IF",
    "IF after a SELECT": "BEGIN SELECT v INTO @v FROM other WHERE id = 1; IF (@v := {value}) THEN DO 1; END IF; END",
    "IF after a write": "BEGIN DELETE FROM sink WHERE id = 3; IF (@v := {value}) THEN DO 1; END IF; END",
    "IF before a write of the table": "IF (@v := {value}) < 0 THEN DELETE FROM src; END IF",
    "SELECT before a write of the table": "BEGIN SELECT {value} INTO @v; IF @v < 0 THEN DELETE FROM src; END IF; END",
    "CASE": "CASE {value} WHEN 1 THEN SET @v = 1; WHEN 2 THEN SET @v = 2; ELSE SET @v = 3; END CASE",
    "WHEN": "CASE WHEN (@v := {value}) THEN DO 1; END CASE",
    "WHILE": "BEGIN SET @v = 0; WHILE @v < {value} DO SET @v = @v + 1; END WHILE; END",
    "UNTIL": "BEGIN SET @v = 0; REPEAT SET @v = @v + 1; UNTIL @v >= {value} END REPEAT; END",
    "FOR over numbers": "FOR i IN 1 .. {value} DO SET @v = i; END FOR",
    "FOR over a query": "FOR r IN (SELECT v FROM {table} s) DO SET @v = r.v; END FOR",
    "cursor": "BEGIN DECLARE n INT; DECLARE c CURSOR FOR SELECT v FROM {table} s; OPEN c; FETCH c INTO n; SET @v = n; END",
    "cursor FOR UPDATE": "BEGIN DECLARE c CURSOR FOR SELECT v FROM {table} s FOR UPDATE; "
                         "FOR r IN c DO SET @v = r.v; END FOR; END",
    "argument of a cursor": "BEGIN DECLARE n INT; DECLARE c CURSOR (a INT) FOR SELECT a; OPEN c ({value}); FETCH c INTO n; "
                            "SET @v = n; END",
    "condition handler": "BEGIN DECLARE EXIT HANDLER FOR 1644 SET @v = {value}; SIGNAL SQLSTATE '45000'; END",
}.items()]
RETURN = Kind("RETURN", "", "RETURN @v := {value}")
SET_NEW = Kind("SET NEW", "", "BEGIN SET NEW.v = {value}; SET @v = NEW.v; END")

FIRINGS = {
    "INSERT": ("INSERT", "INSERT INTO fired VALUES (9, 0)"),
    "UPDATE": ("UPDATE", "UPDATE fired SET v = 9 WHERE id = 1"),
    "DELETE": ("DELETE", "DELETE FROM fired WHERE id = 1"),
    "INSERT SELECT": ("INSERT", "INSERT INTO fired SELECT 9, 0"),
    "REPLACE": ("DELETE", "REPLACE INTO fired VALUES (1, 9)"),
    "UPDATE of a join": ("UPDATE", "UPDATE fired JOIN seq_1_to_1 ON id = seq SET v = 9"),
    "LOAD DATA": ("INSERT", "LOAD DATA INFILE '${dir}/row' INTO TABLE fired (id)"),
}

# The commands that are places of the matrix, or surround its reads. PyMySQL prepares statements only through SQL.
PLACES = """
    compound_sql execute_immediate execute_sql prepare_sql stmt_execute stmt_fetch stmt_prepare lock_tables ha_open ha_close
"""
# These read no row of a user's table. Those that take an expression refuse subqueries and stored functions in it.
# BINLOG finds the rows that it changes as a replica does for a row event.
WITHOUT_READS = """
    admin_commands alter_db alter_db_upgrade alter_event alter_function alter_procedure alter_sequence alter_server alter_user
    assign_to_keycache backup backup_lock begin binlog change_db change_master commit create_db create_event create_function
    create_package create_package_body create_procedure create_role create_sequence create_server create_trigger create_udf
    create_user dealloc_sql drop_db drop_event drop_function drop_package drop_package_body drop_procedure drop_role
    drop_sequence drop_server drop_table drop_temporary_table drop_trigger drop_user drop_view empty_query flush
    get_diagnostics grant grant_role help install_plugin kill multi preload_keys purge purge_before_date release_savepoint
    rename_table rename_user reset resignal revoke revoke_all revoke_role rollback rollback_to_savepoint savepoint
    show_analyze show_authors show_binlog_events show_binlog_status show_binlogs show_contributors show_create_db
    show_create_event show_create_func show_create_package show_create_package_body show_create_proc show_create_server
    show_create_table show_create_trigger show_create_user show_engine_logs show_engine_mutex show_engine_status show_errors
    show_explain show_grants show_privileges show_processlist show_profile show_profiles show_relaylog_events show_slave_hosts
    show_slave_status show_storage_engines show_warnings shutdown signal start_all_slaves start_slave stmt_close
    stmt_reprepare stmt_reset stmt_send_long_data stop_all_slaves stop_slave truncate uninstall_plugin unlock_tables xa_commit
    xa_end xa_prepare xa_recover xa_rollback xa_start
"""
