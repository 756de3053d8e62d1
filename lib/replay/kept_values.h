// Whether a value of the backup is still the same in a column of another type.
#pragma once
#include "base/bytes.h"
#include "meta/table.h"

namespace ndb::restore {

// False: each value stays as it is, or its row is rejected.
bool may_change_values(const meta::Column& from, const meta::Column& to);
// `text`: of a value of `from`. False: `to` would round, cut or pad it, or cannot hold it.
bool keeps_value(const meta::Column& from, const meta::Column& to, Bytes text);

}  // namespace ndb::restore
