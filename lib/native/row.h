// Rows of a native backup: which bytes belong to which column, and what they say as text (store/text.h).
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "native/backup.h"

namespace ndb::native {

using StoredValue = std::optional<std::string>;  // without length bytes; none = NULL
using StoredRow = std::vector<StoredValue>;      // by column

// A row of the .Data file. False: it does not fit the table's definition.
bool split_row(const Table& t, Bytes row, StoredRow* out);
// A value of the .log file, which has its length bytes in front.
bool stored_of_log(const Column& c, Bytes value, StoredValue* out);
// Appends the value of a key column. All spellings give the same bytes, if the cluster has the column's collation.
void append_key_part(const Column& c, Bytes stored, std::string* key);
// The parts of the primary key: what names a row.
std::string key_of(const Table& t, const StoredRow& row);

// The length of a long value, and its first bytes, which are in the row; the rest are parts in another table.
struct LongValue {
  std::uint64_t bytes = 0;
  Bytes first;
};
bool split_long(Bytes stored, LongValue* v);

// How the text of a column is encoded. `none`: not a text, or its collation is not known.
enum class Charset : std::uint8_t { none, utf8, latin1 };
Charset charset_of(const Column& c);
std::string_view charset_name(const Column& c);  // as MySQL calls it; empty if it is not known
// Appends the value as client::value_from_text reads it; texts become UTF-8. False: no value of the type.
bool text_of(const Column& c, Bytes stored, std::string* out);

}  // namespace ndb::native
