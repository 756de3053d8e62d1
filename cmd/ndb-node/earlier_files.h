// What a start does with the files that it finds in ndb_<id>_fs.
//
//   the files are            without --initial     with --initial
//   this node's              used                  deleted; refused if they may be the last copy, unless --force
//   without rows             used if they fit      deleted
//   of another cluster or    refused               set aside (disk/set_aside.h); if the disk has no room for that,
//   node, or unreadable                            refused, or deleted with --force
//
// So a wrong command that is repeated finds the files that it made the first time, and leaves the set alone. If the
// node's own files are the ones that were set aside, a start asks for them, and --initial treats them as its own.
#pragma once
#include <string>

#include "disk/set_aside.h"
#include "os/files.h"
#include "program.h"

namespace ndb::node_program {

inline constexpr const char* kLock = "lock";  // beside the files

class EarlierFiles {
 public:
  // REQUIRES: before os::daemonise(). The arguments outlive it.
  EarlierFiles(const std::string& directory, NodeId id, const Settings& settings, const Options& options);

  Failure check_contents() const;  // refuses the directory of another program
  // Locks the directory, with `about` in the lock file, and leaves it ready for the node's disks and its store.
  Result<os::Fd> prepare(const std::string& about);
  // After that: data files that have a directory of their own are removed or set aside like the others.
  Failure prepare_data_files(const std::string& directory) const;
  const std::string& notice() const { return notice_; }  // where files have gone; may be set after a failure, too

 private:
  enum class Owner : std::uint8_t { nobody, this_node, another };  // nobody: there are no rows
  Owner owner_of(const std::string& directory) const;
  Failure check_stored() const;
  Failure check_dispensable(const std::string& directory) const;
  Failure check_start(bool own_set) const;
  Failure check_room(std::uint64_t gained) const;
  Result<bool> plan_room(bool foreign, bool own_set) const;
  Failure set_aside();

  const std::string directory_;
  const NodeId id_;
  const Settings& settings_;
  const Options& options_;
  const bool forced_by_operator_;  // a node that restarts itself gives --force for its own files only
  const os::SetAside set_;
  std::string notice_;
};

}  // namespace ndb::node_program
