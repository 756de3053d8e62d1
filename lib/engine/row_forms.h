// Reads rows in any of the forms that memory has: plain images, packed rows (store/row_packer.h) and remnants
// (cold_rows.h).
#pragma once
#include "engine/cold_rows.h"
#include "store/row_packer.h"

namespace ndb::store {

inline constexpr std::uint8_t kLevelWithPackedRows = 13;  // because checkpoints have them

// What both functions return is valid until the second next call of the same function in this thread.
struct RowForms {
  const RowPacker* packer = nullptr;
  const ColdRows* cold = nullptr;

  // REQUIRES: it is no remnant.
  Bytes image(const Row& row) const {
    if (row.plain()) [[likely]]
      return row.view();
    return unpacked(row);
  }
  // An image that has at least the row's key and its indexed columns.
  Bytes in_memory(const Row& row) const {
    if (row.plain()) [[likely]]
      return row.view();
    return hollow(row);
  }

 private:
  Bytes unpacked(const Row& row) const;
  Bytes hollow(const Row& row) const;
};

}  // namespace ndb::store
