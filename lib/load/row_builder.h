// Makes row images of a table from the records of a text file.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "load/records.h"
#include "meta/field_notes.h"
#include "store/row.h"

namespace ndb::loading {

struct RowOptions {
  std::string null_text{};  // a bare field that is this text is null; the empty one also the empty text, where null
                            // is not allowed
  bool raw_binary = false;  // fields of binary columns are the bytes themselves, not 0x and hexadecimal digits
  std::function<Failure(std::span<const store::Value>, Writer&)> encode{};  // instead of RowShape::encode()
  std::string now{};                                                        // "2026-11-20 12:00:00", for defaults
  bool dry_run = false;                                                     // rows are checked, and have no image
  bool takes_stored_values = false;  // as a change feed has them: an ENUM's error value, and any text as JSON
  bool obeys_server_types = false;   // server_types.h
  bool cuts_times = false;           // store/time_fraction.h
};

class RowBuilder {
 public:
  // bad_definition when the table cannot be read.
  Failure begin(std::shared_ptr<const meta::Table> table, RowOptions options);
  const meta::Table& table() const { return *table_; }
  const store::RowShape& shape() const { return shape_; }

  // The columns of the fields, in order; none: all of the table. Other columns get their default; it is an error when
  // they have none.
  Failure name_fields(const std::vector<std::string>& names);
  // Whether the fields are names of columns, and the record cannot be a row.
  enum class Header : std::uint8_t { no, perhaps, yes };
  Header looks_like_header(const Record& r);
  bool fits(const Record& r);  // it could be a row; RowOptions::encode is not asked
  // The image, valid until the next call. When the record does not fit the table, *why says so in a sentence.
  Bytes build(const Record& r, std::string* why);
  // The key of the last row is not in its record, and would differ another time: a number, a hidden key, or the time.
  bool has_new_key() const { return has_new_key_; }

 private:
  int find_column(Bytes name) const;  // -1 = none
  std::string name_by_record(const Record& r);
  Failure try_values();  // whether the row would fit, once it has its numbers and its long values are in parts
  bool set_values(const Record& r, std::string* why);
  bool set_value(std::uint16_t column, const TextField& f, std::string* why);
  bool set_noted_value(std::uint16_t column, const TextField& f, std::string* why);

  RowOptions options_;
  std::shared_ptr<const meta::Table> table_;
  store::RowShape shape_;
  std::vector<std::uint16_t> field_column_;  // field -> column
  std::vector<std::string> named_by_;        // the names in the last record that had any
  std::vector<store::Value> defaults_;       // of columns that no field names
  std::vector<std::string> default_text_, scratch_;
  std::vector<store::Value> values_;
  std::vector<schema::FieldNote> notes_;  // by column; none: all are plain
  Writer image_;
  bool key_takes_time_ = false;  // a column of the key has no field, and the current time as its default
  bool has_new_key_ = false;
};

}  // namespace ndb::loading
