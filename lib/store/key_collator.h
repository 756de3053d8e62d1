// Rows stay where they are when a column of utf8mb3 becomes one of utf8mb4 (meta/widening.cc), and a replica can get a
// row with a new character before it gets the new definition. So keys and indexes use the collation of utf8mb4 from the
// start. It gives all texts of utf8mb3 the same collation keys.
#pragma once
#include "store/collator.h"
#include "store/row.h"

namespace ndb::store {

// Null: the column has no collation.
inline const Collator* key_collator(const ColumnShape& c) {
  using enum meta::Collation;
  switch (c.column.collation) {
    case utf8mb3_general_ci:
      return &Collator::of(utf8mb4_general_ci);
    case utf8mb3_bin:
      return &Collator::of(utf8mb4_bin);
    case utf8mb3_unicode_ci:
      return &Collator::of(utf8mb4_unicode_ci);
    case utf8mb3_unicode_520_ci:
      return &Collator::of(utf8mb4_unicode_520_ci);
    case utf8mb3_uca1400_ai_ci:
      return &Collator::of(utf8mb4_uca1400_ai_ci);
    default:
      return c.collator;
  }
}

}  // namespace ndb::store
