// A private temporary directory that is removed with its content. A killed process cannot remove its own, so each one
// is locked while it is in use, and remove_abandoned() removes those that are not.
#pragma once
#include <string>

#include "os/files.h"

namespace ndb::os {

class ScratchDirectory {
 public:
  ScratchDirectory() = default;
  ~ScratchDirectory() { remove(); }
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  // Makes `parent`/`prefix`XXXXXX, instead of an earlier one.
  Failure make(const std::string& parent, const std::string& prefix);
  const std::string& path() const { return path_; }

  // Removes this user's abandoned directories with this prefix. One whose maker has never locked it may belong to an
  // earlier release that still runs, and goes only when it has not changed for `unmarked_age`.
  static void remove_abandoned(const std::string& parent, const std::string& prefix, Time unmarked_age = kNever);
  static std::string usual_parent();  // $TMPDIR, else /tmp

 private:
  void remove();

  std::string path_;
  Fd lock_;
};

}  // namespace ndb::os
