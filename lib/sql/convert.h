// Values between SQLite and the cluster. Every column value survives the conversion to SQLite and back.
//
//   exact types (exact.h)   BLOB, an encoded Number; translate.h makes statements that can work with it
//   other integers          INTEGER
//   float, double           REAL
//   char, varchar, text     TEXT
//   binary, varbinary, blob BLOB
#pragma once
#include <string>

#include "sql/sqlite.h"
#include "store/row.h"

namespace ndb::sql {

inline constexpr double kWholeDoubleMax = 9e15;  // beyond it, doubles skip integers

// The value may view the sqlite3_value or `scratch`.
Error from_sqlite(const meta::Column& c, sqlite3_value* v, store::Value* out, std::string* scratch);
void to_sqlite(const meta::Column& c, const store::Value& v, sqlite3_context* ctx);
// The same for programs that use SQLite directly: a DECIMAL of up to 15 digits is a number, from which every
// digit comes back. Other exact values are TEXT (BIGINT UNSIGNED is INTEGER, if it fits), in columns with this
// collation, which compares them as what they mean.
void to_sqlite_in_extension(const meta::Column& c, const store::Value& v, sqlite3_context* ctx);
// The commonest types, whose values are SQLite's integers as they are.
inline bool is_plain_integer(meta::Type t) { return is_integer(t) && t != meta::Type::ubigint; }
bool is_text(const meta::Column& c);  // char, varchar, text
bool is_text_in_extension(const meta::Column& c);
inline constexpr const char* kExactCollation = "ndb_exact";
int compare_exact(void*, int a_bytes, const void* a, int b_bytes, const void* b);
// A constant by which the store may filter a scan; false: SQLite's rules and the store's may differ for it, so SQLite
// has to filter.
bool filter_constant(const meta::Column& c, sqlite3_value* v, store::Value* out, std::string* scratch);
// Under a collation, appends the collation key. False: the column cannot hold the value. REQUIRES: not null.
bool append_stored(const meta::Column& c, const store::Value& v, std::string* stored);

}  // namespace ndb::sql
