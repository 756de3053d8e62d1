// The .Data files of a native backup: the rows as its scan saw them.
#pragma once
#include <functional>
#include <map>
#include <set>

#include "native/backup.h"

namespace ndb::native {

using Fragments = std::map<std::uint32_t, std::set<std::uint32_t>>;  // by table
using TakeRow = std::function<Failure(const Table&, Bytes row)>;     // bad_row_image: the file is damaged

// Adds the fragments that the file holds to `found`.
Failure each_row(const Backup& backup, const FileSet& files, const std::string& password, Fragments* found,
                 const TakeRow& take);

}  // namespace ndb::native
