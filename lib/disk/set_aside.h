// The files of another cluster that `ndb-node --initial` has found in ndb_<id>_fs. They may be the only copy of that
// cluster's rows, so they move to a subdirectory, which is on the same file system and can take the place of its
// parent as it is. There is one such set.
//
//   1. make set-aside.new
//   ======================== from here on, each start finishes the move before it looks at any file
//   2. move the files into it
//   3. remove set-aside, the earlier set
//   4. rename set-aside.new to set-aside
//   5. free the space that the redo log had reserved and not used; a start with these files reserves it again
//
// REQUIRES for changes: the caller holds the lock of the directory.
#pragma once
#include <cstdint>
#include <string>

#include "os/own_directory.h"

namespace ndb::os {

class SetAside {
 public:
  // The file `kept` stays in the directory.
  SetAside(OwnDirectory directory, std::string kept) : directory_(std::move(directory)), kept_(std::move(kept)) {}

  static bool is_its_name(const std::string& name);
  std::string path() const;
  bool interrupted() const;            // a crash has left a move unfinished
  std::uint64_t bytes() const;         // that the set takes on the disk
  std::uint64_t bytes_gained() const;  // by move(), in steps 3 and 5; reads the redo log

  Failure move() const;  // makes a move, or finishes one; durable when it returns
  Failure remove() const;

 private:
  OwnDirectory directory_;
  std::string kept_;
};

}  // namespace ndb::os
