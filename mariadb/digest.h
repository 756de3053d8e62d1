// Keys on text that the data nodes cannot compare: under a collation that they lack, or in a key of more than 3,072
// bytes (docs/decisions/0056-digests.md).
//
// The cluster's index has a further column in place of such a part. It holds the first half of the SHA-256 of the
// text's weights, so it is equal exactly for the texts that MariaDB finds equal. It gives them no order. An ENUM
// or SET has its number in place of weights.
#pragma once
#include "server.h"

#include <span>

#include "meta/table.h"
#include "store/value.h"

namespace ndb::mariadb {

// As the user has defined them. In an open table, a long unique key has only MariaDB's own hash.
std::span<const KEY_PART_INFO> declared_parts(const TABLE& form, uint key);

class Digest {
 public:
  static constexpr std::uint32_t kBytes = 16;

  static bool is_possible(const Field& field);
  Digest(const TABLE& form, const KEY_PART_INFO& part);  // REQUIRES: is_possible() for its field

  Field& field() const { return *field_; }
  // Its name stands for all that the values depend on, so an ALTER TABLE that changes them adds a new column.
  meta::Column column() const { return column_for(view_of(field_->field_name)); }
  meta::Column column_for(std::string_view field_name) const;  // if the field had that name

  // The results view `scratch`.
  store::Value of_record(const uchar* record, std::string* scratch) const;
  store::Value of_key(const KEY_PART_INFO& part, const uchar* at, std::string* scratch) const;  // it is not NULL

 private:
  store::Value of_text(Bytes text, std::string* scratch) const;

  Field* field_;
  std::size_t prefix_;  // in characters; 0 = all
};

}  // namespace ndb::mariadb
