// Keeps a server's files from other users. Its group may read them only if that is the group `ndb`, because a user's
// primary group may be one that everybody has.
#pragma once
#include <string>

#include "base/errors.h"
#include "base/ids.h"

namespace ndb::os {

// Narrows the umask of this process.
void create_files_privately();

// Narrows the mode of a file, or of a directory and its contents, as far as this user owns them. A file that the
// operator has given to another group stays open to that group. Follows no symbolic link; fine if nothing is there.
// REQUIRES: this process holds no POSIX lock on these files, as SQLite does; closing a descriptor would release it.
Failure make_private(const std::string& path);
// The same for all that is called ndb_<id>_* or ndb_<id>.* in this directory.
Failure make_server_files_private(const std::string& directory, NodeId id);

}  // namespace ndb::os
