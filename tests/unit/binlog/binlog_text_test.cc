#include <catch2/catch.hpp>

#include "binlog/sql_text.h"

using namespace ndb::binlog;

TEST_CASE("a view loses the name of its own database only where it keeps its meaning") {
  CHECK(query_within("d", "select `d`.`t`.`a` AS `t`,'`d`.`t`' AS `d` from (`d`.`t` join `e`.`u` `x`)") ==
        "select `t`.`a` AS `t`,'`d`.`t`' AS `d` from (`t` join `e`.`u` `x`)");
  CHECK(query_within("d", "select `d`.`d`.`a` AS `a`,`d`.`abs`(1) AS `b` from `d`.`d`") ==
        "select `d`.`a` AS `a`,`d`.`abs`(1) AS `b` from `d`");
  CHECK(query_within("d`", "select nextval(`d```.`s`) AS `n`") == "select nextval(`s`) AS `n`");
  for (const char* query : {"select `d`.`a` AS `a` from `d`.`t` `d`", "select 1 AS `a` from (`d`.`t` join `e`.`t`)",
                            "with t as (select 1 AS `a`)select 1 AS `b` from `d`.`t`"})
    CHECK(query_within("d", query) == query);
  CHECK(column_within("d", "`d` int DEFAULT nextval(`d`.`s`) COMMENT 'val(`d`.'") ==
        "`d` int DEFAULT nextval(`s`) COMMENT 'val(`d`.'");
}

TEST_CASE("the queries that use a position are recognised") {
  for (const char* query : {"SELECT @@GLOBAL.gtid_current_pos", "do 1; set @p = @@Gtid_Binlog_Pos",
                            "SELECT @@last_gtid", "SHOW MASTER STATUS", "show binlog\nstatus", "SHOW BINARY LOGS",
                            "SHOW BINLOG EVENTS", "FLUSH /*!40101 LOCAL */ LOGS"})
    CHECK(position_use_in(query) == PositionUse::direct);
  for (const char* query : {"SHOW GLOBAL VARIABLES LIKE 'gtid%'", "SHOW STATUS LIKE 'binlog%'"})
    CHECK(position_use_in(query) == PositionUse::among_others);
  for (const char* query : {"", "SELECT status, variables FROM logs", "SHOW STATUS", "SELECT master, status FROM t"})
    CHECK(position_use_in(query) == PositionUse::none);
}
