// Temporary copies of a remote's objects, in $TMPDIR or /var/tmp. They are removed with this object.
#pragma once
#include "archive/remote.h"
#include "archive/remote_layout.h"
#include "os/scratch_directory.h"

namespace ndb::archive {

class Download {
 public:
  explicit Download(Remote remote) : remote_(std::move(remote)) {}

  Failure get(const std::vector<std::string>& paths, std::uint64_t bytes = 0);  // refuses if `bytes` have no room
  std::string file_of(const std::string& path) const { return scratch_.path() + "/" + path; }

  // Gets the tar file and checks it against the manifest. With `until`, it also fills archive().
  Failure get_backup(const Manifest& backup, const std::optional<feed::PointInTime>& until);
  std::string archive() const { return file_of(feed::kArchiveDirectory); }  // in the form of a local one
  const std::string& cut_end() const { return cut_end_; }                   // the last segment, if it is truncated
  Result<std::string> get_config(const Manifest& backup, Bytes passphrases);

 private:
  Failure check_tar(const Manifest& backup) const;
  Failure missing(const std::string& path) const;

  const Remote remote_;
  os::ScratchDirectory scratch_;
  std::string cut_end_;
};

}  // namespace ndb::archive
