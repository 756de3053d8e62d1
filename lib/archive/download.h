// Temporary copies of a remote's objects, in $TMPDIR or /var/tmp. They are removed with this object.
#pragma once
#include "archive/remote.h"
#include "archive/remote_layout.h"
#include "os/scratch_directory.h"

namespace ndb::archive {

// The failure to read a backup or a segment lies in that object, and not in this host, a passphrase or the network.
bool is_damage(const Failure& failure);

class Download {
 public:
  explicit Download(Remote remote) : remote_(std::move(remote)) {}

  // no_such_backup: the remote answers, but does not hand out all of the objects. It has got the others.
  Failure get(const std::vector<std::string>& paths, std::uint64_t bytes = 0);  // refuses if `bytes` have no room
  std::string file_of(const std::string& path) const { return scratch_.path() + "/" + path; }

  // Gets the tar file, and tests its checksums. That needs no passphrase.
  Failure get_backup(const Manifest& backup);
  Failure check_config(const Manifest& backup);  // the same for the configuration
  void remove_backup(const Manifest& backup) const;
  // Fills archive() with the segments that lead from the backup to a point.
  Failure get_archive(const Manifest& backup, feed::PointInTime until);
  Failure get_segments(const std::string& cluster, const std::vector<RemoteSegment>& segments);
  std::string archive() const { return file_of(feed::kArchiveDirectory); }  // in the form of a local one
  const std::vector<RemoteSegment>& segments() const { return segments_; }  // all whole ones of the remote
  const std::string& cut_end() const { return cut_end_; }                   // the last segment, if it is truncated
  Result<std::string> get_config(const Manifest& backup, Bytes passphrases);

 private:
  Failure check_tar(const Manifest& backup) const;
  Failure missing(const std::string& path) const;

  const Remote remote_;
  os::ScratchDirectory scratch_;
  std::vector<RemoteSegment> segments_;
  std::string cut_end_;
};

}  // namespace ndb::archive
