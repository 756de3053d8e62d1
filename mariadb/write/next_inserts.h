// The keys of the rows that an INSERT or REPLACE will offer next: from its list of VALUES, or from the tables that its
// SELECT reads.
#pragma once
#include "server.h"

#include "handler/conflict_probe.h"
#include "read_ahead.h"

namespace ndb::mariadb {

class NextInserts {
 public:
  using Each = std::function<bool(const handler::ConflictProbe::ValueOf& row)>;  // false: enough

  explicit NextInserts(Binding& binding);  // it must outlive this
  Failure preview(const Each& each);       // REQUIRES: the present row is in record[0]

  // The columns of keys in which each row gets a whole new UUID(). Previews show them as null.
  const std::vector<std::uint16_t>& fresh_columns() const { return fresh_; }

 private:
  bool gets_new_uuids(const Binding::BoundField& field) const;
  void preview_values(const Each& each);
  Failure preview_computed(JOIN& join, const Each& each);
  store::Value in_record(std::uint16_t column);

  Binding& binding_;
  std::vector<const Binding::BoundField*> targets_;  // of a row's items; null unless the field is in a key
  std::vector<std::reference_wrapper<List_item>> rows_;
  std::size_t previewed_ = 0, futile_previews_ = 0;
  bool gives_number_ = false;
  std::vector<std::uint16_t> fresh_;
  std::vector<std::string> scratch_;  // by column
};

}  // namespace ndb::mariadb
