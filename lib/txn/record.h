// The records of streams (store/record.h), as transactions name them.
#pragma once
#include "store/record.h"

namespace ndb::txn {

using store::Anchor;
using store::Change;
using store::ChangeKind;
using store::ChangeView;
using store::next_change;
using store::next_record;
using store::RecordHead;
using store::RecordKind;

// Operations (wire::Op) that only coordinators send: a double write, the result of a write for the row's second
// fragment. They succeed whether or not the row exists.
inline constexpr std::uint8_t kDoublePut = 20;
inline constexpr std::uint8_t kDoubleRemove = 21;

}  // namespace ndb::txn
