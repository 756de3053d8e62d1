// A directory for one process only. The checks here change nothing, so a refused start leaves everything as it was.
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::os {

inline constexpr const char* kMetaFileName = "ndb_meta.sqlite";

struct OwnDirectory {
  std::string path;
  bool (*is_ours)(const std::string& name);  // files that this kind of process makes there
};

// May this process read and write in it? "cannot write in <what> '<path>': Permission denied".
Failure check_access(const std::string& what, const std::string& path);
// Refuses root in the directory of a system account, which could not use the files that root leaves there.
Failure check_owner(const std::string& directory, const std::string& unit);
// May it make or replace this file? "cannot write in the directory of <what> '<directory>': Permission denied".
Failure check_place(const std::string& what, const std::string& file);
// Refused: it holds files, and none of them is ours; `advice` ends the sentence. Fine when it does not exist.
Failure check_contents(const OwnDirectory& d, const std::string& advice);
// Removes our own files, except `kept`. Durable when it returns.
Failure remove_contents(const OwnDirectory& d, const std::string& kept);

// The directories of a node's workers, "w0", "w1" .., in ndb_<id>_fs; ascending by worker.
Result<std::vector<std::string>> worker_directories(const std::string& file_system_path);

}  // namespace ndb::os
