// Tests the parts of a backup, and collects them in a tar file.
#pragma once
#include "admin/backup_parts.h"
#include "archive/remote.h"

namespace ndb::cli {

using admin::RemotePart;
using admin::RemoteParts;
using PartSources = std::vector<feed::PartSource*>;

PartSources sources_of(auto& parts) {
  PartSources sources;
  for (feed::PartSource& part : parts) sources.push_back(&part);
  return sources;
}

Failure check_parts(const PartSources& parts);       // their checksums, which need no passphrase
std::uint64_t written_ms(const PartSources& parts);  // as a restore prints it; 0 = unknown
Failure verify_parts(const PartSources& parts, Bytes passphrase);
std::uint64_t tar_size(const RemoteParts& parts);
Failure write_tar(RemoteParts& parts, std::int64_t time_s, const archive::Sink& sink);
// As a tar file, which appears when it is complete; "-" is standard output.
Failure fetch_parts(RemoteParts& parts, std::int64_t time_s, const std::string& path);

}  // namespace ndb::cli
