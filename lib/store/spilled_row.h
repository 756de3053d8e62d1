// A row whose TEXT and BLOB values have moved into parts (long_value.h), to make room for a wider definition.
#pragma once
#include "store/long_value.h"
#include "store/row.h"

namespace ndb::store {

struct SpilledRow {
  struct Part {
    std::string key, image;  // in the side table
  };
  std::string image;  // its references have no heads yet
  std::vector<Part> parts;
};

// Equal rows get equal ids for their values, and each `attempt` gives others.
Result<SpilledRow> spill(const RowShape& shape, Bytes image, std::uint64_t attempt = 0);

}  // namespace ndb::store
