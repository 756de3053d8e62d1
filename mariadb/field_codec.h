// One column's values, between MariaDB's record and store::Value.
#pragma once
#include "server.h"

#include "meta/table.h"
#include "store/value.h"
#include "text_codec.h"

namespace ndb::mariadb {

// How MariaDB holds a value.
enum class Form : std::uint8_t {
  integer,
  float32,
  float64,
  decimal,
  year,
  bit,
  date,
  time,
  datetime,
  timestamp,
  padded,  // CHAR
  raw,     // BINARY, and the types of plugins, such as UUID
  varying,
  blob,
  enumeration,
  set,
};
std::optional<Form> form_of(const Field& field);  // nothing: the engine does not support the type

// Of an ENUM or SET, in UTF-8. Nothing: one of them is not valid text.
std::optional<std::vector<std::string>> members_of(const Field& field);

class FieldCodec {
 public:
  // Both must outlive it. REQUIRES: form_of(field).
  FieldCodec(const Field& field, const meta::Column& column);

  const TextCodec& text() const { return text_; }
  Form form() const { return form_; }
  const meta::Column& column() const { return *column_; }

  // The value at `at`, which is not NULL. It may view the record or `scratch`. False: the cluster has no such value.
  bool read(const uchar* at, store::Value* value, std::string* scratch) const;
  bool read_key(const KEY_PART_INFO& part, const uchar* at, store::Value* value, std::string* scratch) const;
  // A BLOB in the record points into the value or `scratch`. False: MariaDB has no such value.
  bool write(const store::Value& value, uchar* at, std::string* scratch) const;
  // False: MariaDB and the cluster put this value at different places among the others.
  bool orders_alike(const store::Value& value) const;
  // The midnight that follows a date such as 2020-04-31 or 2020-05-00. Nothing: the value at `at` is no such date.
  std::optional<store::Value> next_real_day(const uchar* at) const;
  // MariaDB's zero TIMESTAMP stands for two neighbouring values of the cluster: the start of 1970, which read() gives,
  // and the zero date, which other programs write.
  bool is_zero_timestamp(const store::Value& v) const { return form_ == Form::timestamp && !v.is_null() && v.i <= 0; }
  bool has_own_order() const { return form_ == Form::enumeration || form_ == Form::set; }

 private:
  bool read_text(Bytes text, store::Value* value, std::string* scratch) const;
  bool read_stored(Bytes stored, store::Value* value, std::string* scratch) const;
  bool compress(Bytes* text, std::string* scratch) const;
  bool read_number(const uchar* at, store::Value* value, std::string* scratch) const;
  MYSQL_TIME date_at(const uchar* at) const;
  bool read_time(const uchar* at, store::Value* value) const;
  bool read_members(const uchar* at, store::Value* value, std::string* scratch) const;
  bool write_text(Bytes text, uchar* at, std::string* scratch) const;
  bool write_decimal(Bytes stored, uchar* at) const;
  bool write_time(std::int64_t value, uchar* at) const;
  bool write_members(Bytes text, uchar* at) const;
  const std::vector<std::string>& members() const { return unlisted_ != nullptr ? *unlisted_ : column_->members; }

  const meta::Column* column_;
  std::shared_ptr<const std::vector<std::string>> unlisted_;  // the members, if the column does not list them
  const CHARSET_INFO* charset_;
  TextCodec text_;
  Form form_;
  bool unsigned_;
  uint bytes_;             // in the record
  uint length_bytes_ = 0;  // in front of a VARCHAR or a BLOB
  uint decimals_;
  const Compression_method* compression_;  // in the record only; the cluster gets the plain value
  uint capacity_;                          // in bytes
};

}  // namespace ndb::mariadb
