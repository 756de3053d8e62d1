#include "backup_parts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "archive/part_files.h"
#include "base/text.h"
#include "feed/backup_reader.h"
#include "feed/tar.h"
#include "os/files.h"

namespace ndb::cli {

Result<std::string> RemotePart::fetch(std::uint64_t offset) {
  Writer w;
  w.u64(offset);
  w.u32(limits::kFileReadBytes);
  w.u64(name_.backup);
  w.u8(name_.worker);
  if (node_ != name_.node) w.u16(name_.node);
  const auto answer =
      cluster_.call({node_, worker_, wire::Type::backup_read, std::string(w.view()), limits::kClientDeadline});
  if (!answer)
    return {answer.error(), fmt::format("cannot read {} from node {}: {}", name(), node_, answer.failure().sentence())};
  Reader r(*answer);
  size_ = r.u64();
  if (r.left() == 0) return {Error::bad_message, name() + " is cut off"};
  return std::string(r.raw(r.left()));
}

Result<Bytes> RemotePart::read(std::uint64_t offset, std::size_t n) {
  window_.erase(0, offset < window_at_ ? SIZE_MAX : offset - window_at_);
  window_at_ = offset;
  while (window_.size() < n) {
    const auto more = fetch(offset + window_.size());
    if (!more) return more.failure();
    window_ += *more;
  }
  return Bytes(window_).substr(0, n);
}

Failure RemotePart::open(NodeId node, WorkerId worker) {
  node_ = node;
  worker_ = worker;
  window_.clear();
  if (Failure f = fetch(0).failure(); f || node == name_.node) return f;
  const auto found = feed::PartReader(*this).identify();
  if (!found || found->node == name_.node) return found.failure();
  return {Error::not_ready, fmt::format("node {} is too old to read {} of node {}", node, name(), name_.node)};
}

namespace {
bool serves_parts(const meta::Node* n) {
  return n != nullptr && n->type == meta::NodeType::data && n->state == meta::NodeState::in_sync;
}

Failure open_at_some_node(const meta::Catalog& c, const ListedBackup& backup, NodeId id, WorkerId worker,
                          RemotePart* part) {
  const meta::Node* writer = c.node(id);
  Failure failure{Error::no_such_node,
                  fmt::format("node {} wrote a part of backup {} and has left the cluster", id, backup.id)};
  if (serves_parts(writer) || (!backup.shared && writer != nullptr && !writer->disabled))
    return part->open(id, worker < writer->workers ? worker : WorkerId{0});
  for (const auto& [other, node] : c.nodes) {
    if (failure && backup.shared && serves_parts(&node)) failure = part->open(other, 0);
  }
  return failure;
}
}  // namespace

Failure find_parts(client::Cluster& cluster, const ListedBackup& backup, RemoteParts* parts) {
  const auto catalog = cluster.catalog();
  std::vector<NodeId> writers = backup.writers;
  std::uint64_t found = 0;
  Failure missing;
  for (WorkerId w = 0; w < limits::kWorkersMax && found < backup.bytes; w++) {
    for (const NodeId id : std::exchange(writers, {})) {
      RemotePart part(cluster, {backup.id, 0, id, w});
      if (Failure f = open_at_some_node(*catalog, backup, id, w, &part)) {
        if (w == 0) return f;
        if (const meta::Node* node = catalog->node(id); node != nullptr && w < node->workers && !missing) missing = f;
        continue;
      }
      found += part.size();
      parts->push_back(std::move(part));
      writers.push_back(id);
    }
  }
  if (found == backup.bytes) return {};
  if (missing) return missing;
  return {Error::verify_failed,
          fmt::format("the parts of backup {} have {} bytes instead of {}: one is missing or damaged", backup.id, found,
                      backup.bytes)};
}

Failure check_parts(RemoteParts& parts) {
  for (RemotePart& part : parts) {
    if (Failure f = archive::check_part(part)) return f;
  }
  return {};
}

std::uint64_t written_ms(RemoteParts& parts) {
  std::uint64_t first_ms = UINT64_MAX;
  for (RemotePart& part : parts) {
    const auto time_ms = feed::PartReader(part).written_ms();
    if (!time_ms) return 0;
    first_ms = std::min(first_ms, *time_ms);
  }
  return parts.empty() ? 0 : first_ms;
}

Failure verify_parts(RemoteParts& parts, Bytes passphrase) {
  feed::BackupReader reader;
  for (RemotePart& part : parts) reader.add(part);
  return verify_backup(reader, passphrase);
}

Failure verify_backup(feed::BackupReader& reader, Bytes passphrase) {
  if (Failure f = reader.open(0, passphrase)) return f;
  if (Failure f = reader.check()) return f;
  for (const auto& [id, table] : reader.tables()) {
    const feed::Rewrite rewrite = reader.rewrite(id);
    if (rewrite == feed::Rewrite::none || rewrite == feed::Rewrite::filling) continue;  // a restore leaves that one out
    return {Error::verify_failed,
            fmt::format("the backup may have part of a statement that was rewriting table '{}'; make a new one",
                        table.name)};
  }
  return reader.read_changes();
}

std::uint64_t tar_size(const RemoteParts& parts) {
  std::uint64_t size = 2 * feed::kTarBlock;
  for (const RemotePart& part : parts) size += feed::kTarBlock + part.size() + feed::tar_padding(part.size());
  return size;
}

Failure write_tar(RemoteParts& parts, std::int64_t time_s, const archive::Sink& sink) {
  for (RemotePart& part : parts) {
    const std::uint64_t size = part.size();
    if (Failure f = sink(feed::tar_header({part.path(), size}, time_s))) return f;
    for (std::uint64_t at = 0; at < size; at += limits::kFileReadBytes) {
      const auto piece = part.read(at, std::min<std::uint64_t>(limits::kFileReadBytes, size - at));
      if (Failure f = piece ? sink(*piece) : piece.failure()) return f;
    }
    if (Failure f = sink(std::string(feed::tar_padding(size), '\0'))) return f;
  }
  return sink(std::string(2 * feed::kTarBlock, '\0'));
}

static Failure write_tar(RemoteParts& parts, std::int64_t time_s, int fd, const std::string& path) {
  return write_tar(parts, time_s, [&](Bytes piece) { return os::write_all(fd, piece, path); });
}

Failure fetch_parts(RemoteParts& parts, std::int64_t time_s, const std::string& path) {
  if (path == "-") return write_tar(parts, time_s, STDOUT_FILENO, "standard output");
  // A device, a pipe or a symbolic link is written through, not replaced.
  if (struct stat s{}; ::lstat(path.c_str(), &s) == 0 && !S_ISREG(s.st_mode)) {
    const os::Fd special(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
    return special ? write_tar(parts, time_s, special.get(), path) : os::os_failure("open", path, errno);
  }
  const std::string unfinished = path + ".new";
  const os::Fd file(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  if (!file) return os::os_failure("create", path, errno);
  Failure f = write_tar(parts, time_s, file.get(), path);
  if (!f && (::fsync(file.get()) != 0 || ::rename(unfinished.c_str(), path.c_str()) != 0))
    f = os::os_failure("write", path, errno);
  if (f) (void)os::remove_file(unfinished);
  if (!f) (void)os::sync_directory(std::filesystem::absolute(path).parent_path());  // it may not be readable
  return f;
}

}  // namespace ndb::cli
