// A node that ends in good order says so at the end of its lock file, which the next start reads and overwrites. The
// metadata log can then tell a stop from a crash (meta::NodeJoins::follows_stop).
#pragma once
#include "earlier_files.h"
#include "os/files.h"

namespace ndb::node_program {

inline constexpr std::string_view kStopMark = "\nstopped\n";

// `directory`: ndb_<id>_fs. Without the mark, the stop may count as a crash, and nothing worse.
inline void mark_stop(const std::string& directory) { (void)os::append_file(directory + "/" + kLock, kStopMark); }

inline bool has_stop_mark(const std::string& directory) {
  const auto text = os::read_file(directory + "/" + kLock, std::size_t{1} << 16);
  return text && text->ends_with(kStopMark);
}

}  // namespace ndb::node_program
