// The types of columns in SQL. They have the meaning they have in NDB and MySQL: INT is 4 bytes, BIGINT 8, and so on.
//
// TEXT and BLOB take 65,535 bytes, as in MySQL, where the column or its table has a character set. Elsewhere they mean
// LONGTEXT and LONGBLOB, as in release 1.0, and TEXT(65535) and BLOB(65535) name the small ones.
#pragma once
#include "sql/ddl/definition_context.h"
#include "sql/token_reader.h"

namespace ndb::sql {

// CHARACTER SET and COLLATE, of a column or a table. CHARACTER SET NONE means text that counts and compares bytes.
class CharsetClauses {
 public:
  Result<bool> take(TokenReader& w, DefinitionContext& context);  // false: the next word begins neither
  void set_bin() { bin_ = true; }                                 // the attribute BINARY
  void set_charset(meta::Charset charset) { charset_ = charset; }
  bool given() const { return charset_ || collation_ || none_; }
  bool binary() const { return charset_ == meta::Charset::binary || collation_ == meta::Collation::none; }
  Result<meta::Collation> choose(meta::Collation inherited) const;

 private:
  std::optional<meta::Charset> charset_;
  std::optional<meta::Collation> collation_;
  bool bin_ = false, none_ = false;
};

// A type in two steps, because its character set may follow among the attributes of the column.
class TypeReader {
 public:
  Failure read(TokenReader& w, DefinitionContext& context, meta::Column* c);
  CharsetClauses& charset() { return charset_; }
  bool serial() const { return serial_; }
  bool unsigned_fraction() const { return unsigned_fraction_; }  // its type cannot say that
  Failure finish(const meta::Table& t, DefinitionContext& context, meta::Column* c) const;

 private:
  Failure read_arguments(const std::string& name, const std::string& group, meta::Column* c);

  CharsetClauses charset_;
  bool plain_medium_ = false;  // MEDIUMTEXT or MEDIUMBLOB, which scripts of release 1.0 use for values of any size
  bool serial_ = false;
  bool unsigned_fraction_ = false;
  std::optional<std::uint64_t> long_length_;  // of TEXT and BLOB; 0 = not given
};

// Gives a text column another collation; `binary` makes it a binary column. Others stay as they are.
void convert_column(meta::Collation collation, bool binary, meta::Column* c);

// "DECIMAL(10,2)" becomes the type of a column. Only for the types that declared_type() gives.
Failure parse_type(const std::string& declared, meta::Column* c);
// For SQLite, the type in which the values are stored: "decimal(10,2)", "int unsigned", "varchar(5)" for an ENUM.
std::string declared_type(const meta::Column& c);
// As a definition has it, without the character set: "enum('s','l')", "tinytext".
std::string defined_type(const meta::Table& t, const meta::Column& c);

std::string quoted(std::string_view name);   // "name", quotes inside doubled
std::string literal(std::string_view text);  // 'text', the same
// For a std::string, argument-dependent look-up would prefer std::quoted wherever <iomanip> is included.
inline std::string quoted(const std::string& name) { return quoted(std::string_view(name)); }
inline std::string quoted(std::string& name) { return quoted(std::string_view(name)); }
inline std::string quoted(const char* name) { return quoted(std::string_view(name)); }

}  // namespace ndb::sql
