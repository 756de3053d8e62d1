// A table as it was at the log's position, in a TABLE that MariaDB does not know of. It may be gone by now.
#pragma once
#include "server.h"

#include "binlog/long_values.h"
#include "dictionary.h"
#include "field_codec.h"

namespace ndb::mariadb {

class LoggedTable {
 public:
  // feed_gap: this server cannot read the definition.
  static Result<std::unique_ptr<LoggedTable>> open(THD* thd, const meta::Table& t);
  ~LoggedTable();
  LoggedTable(const LoggedTable&) = delete;
  LoggedTable& operator=(const LoggedTable&) = delete;

  TABLE& form() { return form_; }
  const meta::Table& definition() const { return definition_; }
  // Fills record[0], whose BLOBs may point into the image. read_set lacks the long values that no longer exist.
  Failure decode(const store::RowShape& shape, Bytes image, binlog::LongValues& values);
  void free_long_values();

 private:
  struct StoredField {
    Field* field;
    FieldCodec codec;
    std::uint16_t column;
    std::string scratch{};
  };
  LoggedTable(THD* thd, const meta::Table& t);
  bool open_form(THD* thd);

  meta::Table definition_;
  const TableName name_;
  const std::string path_;
  TABLE_SHARE share_;
  TABLE form_;
  bool is_open_ = false;
  std::vector<StoredField> fields_;
};

}  // namespace ndb::mariadb
