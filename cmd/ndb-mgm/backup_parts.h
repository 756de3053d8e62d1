// Reads the parts of a backup from the data nodes that wrote them or, in a shared directory, from others.
#pragma once
#include <deque>

#include "archive/remote.h"
#include "client/cluster.h"
#include "feed/backup_reader.h"

namespace ndb::cli {

class RemotePart final : public feed::PartSource {
 public:
  RemotePart(client::Cluster& cluster, const feed::PartName& name) : cluster_(cluster), name_(name) {}
  Failure open(NodeId node, WorkerId worker);  // the one that is asked for it from now on
  std::string path() const { return feed::directory_of(name_.backup) + "/" + feed::file_of(name_); }
  std::string name() const override { return "'" + path() + "'"; }
  std::uint64_t size() const override { return size_; }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override;

 private:
  Result<std::string> fetch(std::uint64_t offset);
  client::Cluster& cluster_;
  const feed::PartName name_;
  NodeId node_ = 0;
  WorkerId worker_ = 0;
  std::uint64_t size_ = 0, window_at_ = 0;
  std::string window_;
};

using RemoteParts = std::deque<RemotePart>;
struct ListedBackup {
  std::uint64_t id = 0, bytes = 0;
  std::vector<NodeId> writers;
  bool shared = false;  // it was made with --to
};
// The writers may have had other numbers of workers then, so it looks for parts until they have `bytes` together.
Failure find_parts(client::Cluster& cluster, const ListedBackup& backup, RemoteParts* parts);
Failure check_parts(RemoteParts& parts);       // their checksums, which need no passphrase
std::uint64_t written_ms(RemoteParts& parts);  // as a restore prints it; 0 = unknown
Failure verify_parts(RemoteParts& parts, Bytes passphrase);
Failure verify_backup(feed::BackupReader& reader, Bytes passphrase);  // REQUIRES: it has its parts
std::uint64_t tar_size(const RemoteParts& parts);
Failure write_tar(RemoteParts& parts, std::int64_t time_s, const archive::Sink& sink);
// As a tar file, which appears when it is complete; "-" is standard output.
Failure fetch_parts(RemoteParts& parts, std::int64_t time_s, const std::string& path);

}  // namespace ndb::cli
