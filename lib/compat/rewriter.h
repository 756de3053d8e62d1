// Gives the statements of NDB that MariaDB takes badly their plain spelling:
//
//   ALTER [ONLINE] TABLE t [ALGORITHM=.., LOCK=..,] REORGANIZE PARTITION   ->   the same with FORCE
//   STORAGE DISK or MEMORY of a column; its COLUMN_FORMAT                  ->   `STORAGE`=DISK; nothing
//   CREATE, ALTER or DROP of a TABLESPACE or a LOGFILE GROUP               ->   SET ndb_disk_data = the statement
//   PARTITION BY KEY () of an NDB table without a key                      ->   nothing
//   NDB_STORED_USER among the privileges of GRANT or REVOKE                ->   kSharedAccountMark
//   SET @@GLOBAL.GTID_PURGED, as in MySQL's dumps                          ->   a variable of the user
//
// Literals, quoted names and comments stay as they are. In the comments that MariaDB executes, only the clauses of
// columns change. Where the tokens of a query are in doubt, the rest of it stays, too. A query with a semicolon keeps
// its length, because MariaDB has noted its end before a plugin sees it. Statements about tablespaces are then left
// alone. The exception is a query that consists of one CREATE PROCEDURE.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace ndb::compat {

inline constexpr std::size_t kRewrittenBytesMax = std::size_t{1} << 20;  // a longer query stays as it is

inline constexpr std::string_view kSharedAccountMark = "USAGE/*shared*/";

// What a session's settings mean for its tokens.
struct Lexis {
  bool backslash_escapes = true;  // not NO_BACKSLASH_ESCAPES
  bool ansi_quotes = false;
  bool ascii_in_characters = false;  // as in sjis or gbk: the second byte of a character may be \ or `
};

std::optional<std::string> rewrite_query(std::string_view query, const Lexis& lexis);  // nothing: it stays

}  // namespace ndb::compat
