// Lets a program go on with the definition that it has looked up, after ALTER TABLE has rebuilt the table. Operations
// by key are converted to the present definition, and the rows that they read are converted back.
#pragma once
#include <memory>

#include "meta/catalog.h"
#include "store/row_converter.h"
#include "wire/messages.h"

namespace ndb::client {

class RebuiltTable {
 public:
  // `former` may also be a unique index. Null: no rebuild has replaced it, or it has lost a column or its key.
  static std::shared_ptr<const RebuiltTable> find(const meta::Catalog& catalog, TableId former);
  RebuiltTable(const meta::Table& former, const meta::Table& present);

  TableId present_id() const { return present_id_; }
  // All three append their result.
  Error convert_operation(wire::Operation op, Bytes key, Bytes payload, Writer& operations) const;
  Error convert_key(Bytes key, Writer& present) const;
  Error convert_back(Bytes image, Writer& former) const { return back_.convert(image, former).error; }

 private:
  Error convert_patch(Bytes patch, Writer& present) const;
  Error convert_value(std::uint16_t former_column, store::Value* value, std::array<std::string, 2>& room) const;

  TableId present_id_;
  std::vector<std::uint16_t> former_key_;
  store::RowConverter forth_, back_;
};

}  // namespace ndb::client
