// Reads the parts of a backup from the data nodes that wrote them.
#pragma once
#include <deque>

#include "client/cluster.h"
#include "feed/part.h"

namespace ndb::cli {

class RemotePart final : public feed::PartSource {
 public:
  RemotePart(client::Cluster& cluster, const feed::PartName& name, WorkerId server)
      : cluster_(cluster), name_(name), server_(server) {}
  Failure open() { return fetch(0).failure(); }
  std::string path() const { return feed::directory_of(name_.backup) + "/" + feed::file_of(name_); }
  std::string name() const override { return "'" + path() + "'"; }
  std::uint64_t size() const override { return size_; }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override;

 private:
  Result<std::string> fetch(std::uint64_t offset);
  client::Cluster& cluster_;
  const feed::PartName name_;
  const WorkerId server_;  // the worker that is asked for it
  std::uint64_t size_ = 0, window_at_ = 0;
  std::string window_;
};

using RemoteParts = std::deque<RemotePart>;
// The writers may have had other numbers of workers then, so it looks for parts until they have `bytes` together.
Failure find_parts(client::Cluster& cluster, std::uint64_t backup, std::vector<NodeId> writers, std::uint64_t bytes,
                   RemoteParts* parts);
Failure verify_parts(RemoteParts& parts, Bytes passphrase);
// As a tar file, which appears when it is complete; "-" is standard output.
Failure fetch_parts(RemoteParts& parts, std::int64_t time_s, const std::string& path);

}  // namespace ndb::cli
