// The comment of the copy that marks a load as unfinished (meta/loads.h). Backups and the archive have that copy, so a
// restore can undo the load as the cluster would.
//
// The comment names the cluster and the table's id, because ndb-apply and ndb-restore pass the copy on to others.
#pragma once
#include <string>

#include "base/text.h"
#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::string_view kLoadMark = "load into table ";

inline std::string cluster_in_load_mark(std::uint64_t cluster) { return fmt::format(" of cluster {} ", hex(cluster)); }

inline std::string load_mark_prefix(std::uint64_t cluster, TableId loaded) {
  return fmt::format("{}{}{}after epoch ", kLoadMark, loaded, cluster_in_load_mark(cluster));
}

// The table is empty at the end of epoch `empty_at`, and all parts of the load are of later epochs.
inline std::string load_mark_comment(std::uint64_t cluster, TableId loaded, Epoch empty_at) {
  return load_mark_prefix(cluster, loaded) + std::to_string(empty_at);
}

// Whether all rows that the table has at the end of `epoch` belong to the unfinished load.
inline bool marks_load(const Table& copy, std::uint64_t cluster, TableId loaded, Epoch epoch) {
  const std::string prefix = load_mark_prefix(cluster, loaded);
  if (!copy.comment.starts_with(prefix)) return false;
  std::int64_t empty_at = 0;
  return parse_number(copy.comment.substr(prefix.size()), &empty_at) && static_cast<Epoch>(empty_at) <= epoch;
}

// Whether the load is one in a cluster that `cluster` follows, or has followed. If its source was lost, the mark stays,
// and the table may have got other rows since.
inline bool marks_foreign_load(const Table& copy, std::uint64_t cluster) {
  return copy.comment.starts_with(kLoadMark) && !copy.comment.contains(cluster_in_load_mark(cluster));
}

}  // namespace ndb::meta
