// The names of databases, tables, columns and indexes. ASCII letters match in either case.
//
// Commands, feeds and options know a table by Table::name. For a table of a database that is "database.table", and
// Table::database says where it divides: a dot alone means nothing, since any name may contain one. No two tables share
// a name, whichever way it divides.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

#include "meta/table.h"

namespace ndb::meta {

// What statements call the default database. In Table::database and in commands it is the empty name.
inline constexpr std::string_view kDefaultDatabase = "main";
inline constexpr std::string_view kInfoDatabase = "ndbinfo";  // reserved: front ends provide its tables

// A name has at most limits::kNameBytesMax bytes, or else at most so many characters of three bytes, as in MySQL.
inline constexpr std::size_t kNameCharactersMax = 64;
inline constexpr std::size_t kLongNameBytesMax = 3 * kNameCharactersMax;
inline constexpr std::size_t kFullNameBytesMax = 2 * kLongNameBytesMax + 1;

// Empty = fine, else what is wrong with it: "is empty".
std::string wrong_name(std::string_view name);
std::string wrong_table_name(const Table& t);
std::string wrong_hidden_name(const Table& owner, std::string_view name);  // of the table of a unique index
// Names the first part of a definition whose name has more than limits::kNameBytesMax bytes. Those need
// kLevelWithDatabases. Empty: there is none.
std::string too_long_before_databases(const Table& t);

std::string full_name(std::string_view database, std::string_view table);
std::string full_name(const Table& t);                  // Table::name, unless the table has a local_name
std::string_view own_name(const Table& t);              // within its database
bool is_called(const Table& t, std::string_view name);  // by Table::name or by its full name

// ALTER TABLE fills a copy under the table's name with this suffix (meta/table_locks.h), which no limit counts.
inline constexpr std::string_view kCopySuffix = "#sql-copy";
std::string copy_name(const Table& t);
std::string_view without_copy_suffix(std::string_view name);
inline bool is_copy(const Table& t) { return t.name.ends_with(kCopySuffix); }

// Names a table, and puts it into a database.
void place(Table* t, std::string_view database, std::string_view own_name);
void take_name(Table* t, const Table& from);  // with its database
bool same_place(const Table& a, const Table& b);

// As in InnoDB, a foreign key called "<old name>_ibfk_.." takes the table's present name, unless the result is taken
// or too long.
void rename_generated_keys(std::string_view old_name, Table* t);

}  // namespace ndb::meta
