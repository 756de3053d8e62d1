// The backup files of a data node in memory: a part becomes durable when the simulator says so. They survive the
// process, and what was not finished when it died is gone. Tests read the parts as programs read files.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "feed/backup_files.h"
#include "sim/world.h"

namespace ndb::sim {

using BackupParts = std::map<std::string, std::string>;  // "BACKUP-7/part.1.0" -> bytes

class MemoryBackups : public feed::BackupFiles {
 public:
  MemoryBackups(World& world, BackupParts& parts, NodeId node, WorkerId worker)
      : world_(world), parts_(parts), node_(node), worker_(worker) {}
  void attach(ProcessId p) { process_ = p; }
  void stall(bool stalled) { stalled_ = stalled; }  // the disk takes nothing, so the writer waits

  void begin(const feed::PartName& name, const std::string&, const feed::SealOptions& options) override {
    drop();
    name_ = feed::directory_of(name.backup) + "/" + feed::file_of(name);
    parts_.erase(name_);
    encoder_.emplace(name, options);
    bytes_ = encoder_->begin();
  }
  void write(feed::BlockKind kind, Bytes plain) override {
    if (encoder_) bytes_ += encoder_->block(kind, when_ms(), plain);
  }
  std::size_t backlog() const override { return stalled_ ? SIZE_MAX : 0; }
  std::uint64_t written() const override { return written_; }
  void finish(std::uint64_t tag) override {
    bytes_ += encoder_->end(when_ms());
    written_ = bytes_.size();
    world_.after(world_.draw_store_delay(process_), [this, tag, round = round_, start = world_.start_number(process_)] {
      if (round != round_) return;
      parts_[name_] = std::move(bytes_);
      drop();
      world_.stored_now(process_, start, tag, 0);
    });
  }
  void remove(std::uint64_t backup, const std::string&) override {
    const std::string name = feed::directory_of(backup) + "/" + feed::file_of({backup, 0, node_, worker_});
    if (name == name_) drop();
    parts_.erase(name);
  }
  Failure failure() const override { return {}; }
  void read_back(const feed::PartName& name, const std::string&, std::uint64_t offset, std::size_t bytes,
                 std::uint64_t tag) override {
    const auto part = parts_.find(feed::directory_of(name.backup) + "/" + feed::file_of(name));
    read_size_ = part == parts_.end() ? 0 : part->second.size();
    read_ = offset < read_size_ ? part->second.substr(offset, bytes) : "";
    world_.after(world_.draw_store_delay(process_),
                 [this, tag, start = world_.start_number(process_)] { world_.stored_now(process_, start, tag, 0); });
  }
  Result<Bytes> read_result(std::uint64_t* part_bytes) override {
    *part_bytes = read_size_;
    return Bytes(read_);
  }
  // All simulated nodes have one directory, so the copy replaces the part.
  void write_copy(const feed::PartName& name, std::uint64_t offset, Bytes piece, bool is_last,
                  std::uint64_t tag) override {
    copy_.resize(offset);
    copy_ += piece;
    if (is_last) parts_[feed::directory_of(name.backup) + "/" + feed::file_of(name)] = std::exchange(copy_, {});
    world_.after(world_.draw_store_delay(process_),
                 [this, tag, start = world_.start_number(process_)] { world_.stored_now(process_, start, tag, 0); });
  }
  Failure copy_failure() const override { return {}; }
  void drop() {  // what is being written; also when the process dies
    round_++;
    encoder_.reset();
    bytes_.clear();
    name_.clear();
  }

 private:
  std::uint64_t when_ms() const { return static_cast<std::uint64_t>(world_.now() / kMillisecond); }
  World& world_;
  BackupParts& parts_;
  bool stalled_ = false;
  const NodeId node_;
  const WorkerId worker_;
  ProcessId process_ = 0;
  std::optional<feed::PartEncoder> encoder_;
  std::string name_, bytes_, read_, copy_;
  std::uint64_t written_ = 0, round_ = 0, read_size_ = 0;
};

}  // namespace ndb::sim
