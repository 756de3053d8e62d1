#include "disk/sqlite_log_read.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "disk/sqlite_mirror.h"
#include "log/stored.h"
#include "meta/entry.h"
#include "os/files.h"
#include "os/scratch_directory.h"

namespace ndb::os {

namespace {

constexpr int kCopyBusyMs = 1000;
constexpr const char* kCopyPrefix = "ndb_read_";
constexpr Time kCopyAgeMax = 3600 * kSecond;         // no copy is read for so long
constexpr std::uint16_t kCommand = 1, kBarrier = 2;  // raft's types of entries

std::string dump_snapshot(const log::Snapshot& s) {
  std::string out = fmt::format("snapshot at {} term {} bytes {}", s.index, s.term, s.data.size());
  meta::Catalog c;
  Reader r(s.data);
  if (!meta::decode(r, &c)) return out + ": damaged, it is not a catalog\n";
  out += fmt::format(": catalog version {} cluster {} '{}' generation {} durable epoch {}\n", c.version, c.cluster_id,
                     c.name, c.generation, c.durable_epoch);
  for (const auto& [id, n] : c.nodes) {
    out += fmt::format("  {} node {}", meta::name_of(n.type), id);
    if (n.type == meta::NodeType::data) {
      out += fmt::format(" {} incarnation {}", meta::name_of(n.state), n.incarnation);
      if (n.group != kNoGroup) out += fmt::format(" group {}", n.group);
    }
    out += "\n";
  }
  for (const auto& [id, t] : c.tables) {
    out += fmt::format("  table {} '{}' fragments {}\n", id, t->name, t->distribution.groups.size());
  }
  return out;
}

bool has_digests(SqliteFile& file) {
  return SqliteStatement(file, "SELECT 1 FROM sqlite_master WHERE name = 'digests'").row();
}

bool read_digests(SqliteFile& file, std::vector<log::Digest>* digests) {
  if (!has_digests(file)) return true;
  SqliteStatement s(file, "SELECT idx, entry, effect FROM digests ORDER BY idx");
  while (s.row()) digests->push_back({s.number_at(0), s.number_at(1), s.number_at(2)});
  return s.good();
}

Failure check_replay(SqliteFile& file, log::Store::State* s) {
  if (Failure f = is_adopted(file) ? Failure{} : log::mark_earlier_entries(s, read_mirror(file)).failure()) return f;
  return s->digests.empty() ? Failure{} : log::look_at(*s).disagreement;
}

}  // namespace

std::uint32_t log_checksum(const log::Entry& e) {
  Writer w;
  w.u64(e.index);
  w.u64(e.term);
  w.u16(e.type);
  return crc32c(e.data, crc32c(w.view()));
}

std::uint32_t log_checksum(const log::Snapshot& s) {
  Writer w;
  w.u64(s.index);
  w.u64(s.term);
  w.u64(s.membership_index);
  return crc32c(s.data, crc32c(s.membership, crc32c(w.view())));
}

std::string judge_log_file(SqliteFile& file, bool* empty) {
  std::int64_t id = 0, version = 0, things = 0;
  if (!file.number("PRAGMA application_id", &id) || !file.number("PRAGMA user_version", &version) ||
      !file.number("SELECT count(*) FROM sqlite_master", &things)) {
    return (file.is_damaged() ? "it is damaged: " : "") + file.error();
  }
  *empty = id == 0 && version == 0 && things == 0;
  if (!*empty && id != kLogApplicationId) return "it belongs to another program";
  if (version > kLogVersion) {
    return fmt::format("it was written by a newer version (format {}, this one knows {})", version, kLogVersion);
  }
  return {};
}

bool read_log(SqliteFile& file, log::Store::State* s, std::string* fault) {
  SqliteStatement numbers(file, "SELECT key, value FROM raft");
  while (numbers.row()) {
    std::string key = numbers.blob_at(0);
    if (key == "raft_id") s->raft_id = numbers.number_at(1);
    if (key == "node_id") s->node = static_cast<NodeId>(numbers.number_at(1));
    if (key == "term") s->term = numbers.number_at(1);
    if (key == "vote") s->vote = numbers.number_at(1);
  }
  SqliteStatement snapshot(file, "SELECT idx, term, membership_index, membership, data, crc FROM snapshot");
  if (snapshot.row()) {
    s->snapshot = {snapshot.number_at(0), snapshot.number_at(1), snapshot.number_at(2), snapshot.blob_at(3),
                   file.unsealed(snapshot.blob_at(4))};
    if (log_checksum(s->snapshot) != snapshot.number_at(5)) {
      *fault = "its snapshot is damaged (checksum)";
      return false;
    }
  }
  SqliteStatement entries(file, "SELECT idx, term, type, data, crc FROM log ORDER BY idx");
  while (entries.row()) {
    log::Entry e{entries.number_at(0), entries.number_at(1), static_cast<std::uint16_t>(entries.number_at(2)),
                 file.unsealed(entries.blob_at(3))};
    if (log_checksum(e) != entries.number_at(4)) {
      *fault = fmt::format("entry {} is damaged (checksum)", e.index);
      return false;
    }
    if (!s->entries.empty() && s->entries.back().index + 1 != e.index) {
      *fault = fmt::format("entry {} is missing", s->entries.back().index + 1);
      return false;
    }
    s->entries.push_back(std::move(e));
  }
  if (numbers.good() && snapshot.good() && entries.good() && read_digests(file, &s->digests)) return true;
  *fault = file.error();
  return false;
}

std::string check_log(SqliteFile& file, log::Store::State* s) {
  std::string verdict;
  if (!file.text("PRAGMA quick_check(1)", &verdict)) return "it is damaged: " + file.error();
  if (verdict != "ok") return "it is damaged: " + verdict;
  std::string fault;
  return read_log(file, s, &fault) ? std::string() : fault;
}

bool is_adopted(SqliteFile& file) { return has_digests(file) && !is_mirror_of_0_1(file); }

bool is_damage(const Failure& f) {
  return f.error != Error::version_moved && f.error != Error::in_use && f.error != Error::not_authorised &&
         f.error != Error::not_ready;
}

static Result<log::Store::State> read_copy(const std::string& path, bool replay) {
  if (Failure f = check_unlocked(path + kLockSuffix)) return f;
  const auto bytes = read_file(path);
  const auto wal = exists(path + "-wal") ? read_file(path + "-wal") : std::string();
  if (!bytes || !wal) return bytes ? wal.failure() : bytes.failure();
  const std::string parents[] = {ScratchDirectory::usual_parent(), "/dev/shm"};
  for (const std::string& parent : parents) ScratchDirectory::remove_abandoned(parent, kCopyPrefix, kCopyAgeMax);
  ScratchDirectory scratch;
  std::string copy;
  const auto copy_to = [&](const std::string& parent) {  // and leaves room for SQLite's own files
    constexpr std::uint64_t kSpare = 1u << 20;
    const auto free = free_bytes(parent);
    if (!free || *free < 2 * (bytes->size() + wal->size()) + kSpare || scratch.make(parent, kCopyPrefix)) return false;
    copy = scratch.path() + "/copy.sqlite";
    return !append_file(copy, *bytes) && (wal->empty() || !append_file(copy + "-wal", *wal));
  };
  if (std::ranges::none_of(parents, copy_to))
    return {Error::not_ready, "there is no room for a copy of '" + path + "' in $TMPDIR, nor in /dev/shm"};
  auto refused = [&](const std::string& why) {
    const bool keyless = FileKey::has_password() && !exists(path + ".key");
    return Failure{Error::os_failed, "metadata file '" + path + "': " + why +
                                         (keyless ? "; if it is encrypted, '" + path + ".key' is missing" : "")};
  };
  SqliteFile file;
  const auto key = FileKey::of(parent_of(path));
  if (!key) return key.failure();
  file.key = *key;
  if (Failure f = file.open(copy, kCopyBusyMs)) return refused(f.sentence());
  bool empty = false;
  if (std::string wrong = judge_log_file(file, &empty); !wrong.empty()) return refused(wrong);
  log::Store::State s;
  if (empty) return s;
  if (std::string wrong = check_log(file, &s); !wrong.empty()) return refused(wrong);
  if (const Failure f = replay ? check_replay(file, &s) : Failure{}) return {f.error, refused(f.sentence()).text};
  return s;
}

Result<log::Store::State> read_log_file_as_is(const std::string& path) { return read_copy(path, false); }
Result<log::Store::State> read_log_file(const std::string& path) { return read_copy(path, true); }

std::string dump_log(const log::Store::State& s) {
  std::string out = fmt::format("metadata file, raft id {} term {} vote {}", s.raft_id, s.term, s.vote);
  out += s.node != 0 ? fmt::format(" management server {}\n", s.node) : "\n";
  if (s.snapshot.present()) out += dump_snapshot(s.snapshot);
  for (const log::Entry& e : s.entries) {
    out += fmt::format("entry {} term {} bytes {} ", e.index, e.term, e.data.size());
    meta::Entry entry;
    const meta::Command& c = entry.command;
    if (e.type != kCommand) {
      out += e.type == kBarrier ? "barrier" : "membership";
    } else if (!decode_entry(e.data, &entry)) {
      out += "damaged, it is not a command";
    } else {
      out += meta::name_of(c.body);
      if (entry.rules != meta::Rules::by_level) out += ", by the rules of an earlier release";
      if (!c.request.none()) out += " request " + hex(c.request.high) + hex(c.request.low);
    }
    out += "\n";
  }
  return fmt::format("{}end: entries {}\n", out, s.entries.size());
}

}  // namespace ndb::os
