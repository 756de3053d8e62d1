// How a file of rows is written: what the user has said about it, and what its beginning shows.
//
// Detection reads the first rows in each likely way and keeps the way in which they fit the table. A file that fits as
// ndb-sql would have written it is never read in another way. What the beginning leaves open is noted in the Layout.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "load/assumptions.h"
#include "load/delimited.h"
#include "load/field_map.h"
#include "load/spelling.h"
#include "load/text_decoder.h"

namespace ndb::loading {

enum class InputFormat : std::uint8_t { csv, tsv, json };
std::optional<InputFormat> find_input_format(Bytes word);

enum class Dialect : std::uint8_t { ndb, mysql, mysql_batch, postgres, postgres_csv, excel, pandas };
inline constexpr Bytes kDialectNames[] = {"ndb", "mysql", "mysql-batch", "postgres", "postgres-csv", "excel", "pandas"};
std::optional<Dialect> find_dialect(Bytes word);
inline bool is_mysql(std::optional<Dialect> d) { return d == Dialect::mysql || d == Dialect::mysql_batch; }

struct FileOptions {  // what is not set is detected
  std::optional<InputFormat> format{};
  std::optional<Dialect> dialect{};
  std::optional<std::string> separator{}, line_end{}, null{};
  std::optional<char> quote{}, escape{};  // 0 = none
  std::optional<bool> raw_binary{};
  std::string encoding{};
  char comment = 0;
  bool one_line = false;
  bool rejects = false;  // it is a file of rejected rows (load/rejects.h)
  std::uint64_t skip_lines = 0;
  FieldOptions fields{};
  SpellingOptions spelling{};
};
inline TextEncoding encoding_of(const FileOptions& o) { return {o.encoding, is_mysql(o.dialect)}; }

struct Layout {
  InputFormat format = InputFormat::csv;  // tsv: any text with escapes
  DelimitedOptions syntax;
  bool one_line = false;
  bool quoted_fields = false;       // the first rows have some
  bool foreign = false;             // ndb-sql cannot have written it, and the user has not described it
  bool sure_of_syntax = true;       // false: quotes and backslashes could also mean something else
  std::uint64_t title_lines = 0;    // before the header
  std::size_t width = 0;            // fields in a record
  std::size_t spare_fields = 0;     // the empty ones at the end of each row
  std::optional<std::string> null;  // a word for null
  bool escaped_nulls = false;       // the first rows have \N for null
  bool empty_nulls = false;         // they have an empty field for null
  bool from_ndb_sql = false;        // by the user's word, or because no other program writes such a file
  char rival_separator = 0;         // with which the first rows fit as well
  SpellingOptions spelling;
  bool sure_of_decimal = true;  // false: a point may separate thousands
};
std::unique_ptr<RecordReader> make_reader(const Layout& layout);

struct Sample {
  Bytes text;          // the beginning of the file, behind the lines that the user skips
  bool whole = false;  // nothing follows
  Bytes file_name{};
  bool wide = false;  // it was UTF-16 or UTF-32
};
inline constexpr std::size_t kSampleRows = 1000;
inline constexpr std::size_t kTitleLinesMax = 30;
Layout detect_layout(const Sample& sample, const meta::Table& table, const FileOptions& options, Assumptions* assumed);

// The line end of a file that begins with this text, unless the user has named one: "\r", or empty for LF and CR LF.
Bytes plain_line_end(Bytes text);
// The text behind its first line; nothing: that line has no end.
std::optional<Bytes> behind_line(Bytes text, Bytes line_end);
// Each backslash stands where SELECT INTO OUTFILE would put one, and there are some.
bool has_outfile_escapes(Bytes text, char separator);
inline bool is_null_word(Bytes text) { return text == "\\N" || text == "NULL"; }

}  // namespace ndb::loading
