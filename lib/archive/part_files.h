// Finds the parts of backups: in directories, or in the tar file that `ndb-mgm backup fetch` writes.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "feed/archive.h"
#include "os/files.h"

namespace ndb::archive {

class FilePart final : public feed::PartSource {
 public:
  // "-": a temporary copy of standard input.
  static Result<FilePart> open(const std::string& path);
  FilePart slice(std::string name, std::uint64_t offset, std::uint64_t size) const;
  std::string name() const override { return "'" + path_ + "'"; }
  std::uint64_t size() const override { return size_; }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override;
  void add_copy(const FilePart& copy);  // of the same bytes
  bool turn_to_copy() override;

 private:
  std::string path_;
  std::shared_ptr<os::Fd> file_;
  std::uint64_t begin_ = 0, size_ = 0;
  std::string buffer_;
  std::vector<FilePart> copies_;
};

// Tests the checksums, and that it is the part which its name says. That needs no passphrase.
Failure check_part(feed::PartSource& part);
// Leaves out a part under another name if the same part also lies where it belongs.
void drop_stray_copies(std::vector<FilePart>* parts);
// A directory is searched at any depth, and may have none. The copies that two data nodes keep of a part count as one.
Result<std::vector<FilePart>> find_parts(const std::string& path);
// Gives `*replay` the segments of this archive that it wants.
Failure replay_segments(const std::string& archive, Bytes passphrases, feed::ArchiveReplay* replay);
std::string directory_for_copies();  // $TMPDIR, else /var/tmp: /tmp is often in memory

}  // namespace ndb::archive
