// `ndb-node --check-files`: judges a node's files. It only reads.
#include <iostream>

#include "base/text.h"
#include "log/stored.h"
#include "disk/file_disk.h"
#include "os/files.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "program.h"
#include "engine/checkpoint.h"
#include "engine/recover.h"
#include "os/file_key.h"

namespace ndb::node_program {

namespace {

// Recovery that discards what it reads.
struct Nobody : store::RecoverySink {
  void reset() override {}
  Failure fragment(const store::CheckpointFragment&, Bytes) override { return {}; }
  Failure row(const FragmentRef&, Sequence, Bytes) override { return {}; }
  Failure fragment_end(const FragmentRef&) override { return {}; }
  Failure created(const FragmentRef&) override { return {}; }
  Failure dropped(const FragmentRef&) override { return {}; }
  Failure state(const FragmentRef&, Bytes) override { return {}; }
  Failure apply(const FragmentRef&, Sequence, Epoch, Bytes) override { return {}; }
};

// Prints lines, and remembers whether any reported a problem.
struct Report {
  bool good = true;
  void line(const std::string& subject, const std::string& text) { std::cout << subject << ": " << text << "\n"; }
  void wrong(const std::string& subject, const std::string& text) {
    good = false;
    line(subject, "damaged: " + text);
  }
};

// As a restart of the whole cluster might need it. A log that ends too early lacks at least one more epoch.
store::Recovery::State run_as_far_as_stored(store::Recovery& recovery, Epoch durable) {
  constexpr std::size_t kPieceBytes = std::size_t{16} << 20;
  while (!recovery.awaits_epoch()) {
    if (const auto state = recovery.step(kPieceBytes); state != store::Recovery::State::working) return state;
  }
  const store::Recovery::Reach reach = recovery.reach();
  recovery.recover_to(std::max(durable, reach.is_short ? reach.epoch + 1 : reach.epoch));
  return recovery.run();
}

// The files of one worker, and what the metadata file says about them.
void check_worker(const std::string& dir, const std::string& name, const log::Stored& stored, NodeId id,
                  Report* report) {
  auto disk = os::FileDisk::open_to_read(dir + "/" + name);
  if (!disk.ok()) return report->wrong(name, disk.failure().sentence());
  std::vector<std::string> lines;
  const bool good = store::check_disk(**disk, &lines);
  for (const std::string& l : lines) report->line(name, l);
  report->good = report->good && good;
  const store::DiskIdentity& whose = (*disk)->identity();
  if (whose.node != 0 && whose.node != id) {
    report->wrong(name, fmt::format("its files belong to node {}", whose.node));
  }
  if (whose.cluster != 0 && stored.cluster != 0 && whose.cluster != stored.cluster) {
    report->wrong(
        name, fmt::format("its files belong to cluster {}, the metadata file to {}", whose.cluster, stored.cluster));
  }
  Nobody nobody;
  const Epoch upto = stored.cluster == 0 ? UINT64_MAX : stored.durable;  // the durable epoch is unknown: all of it
  store::RecoveryOptions options{upto, false};
  if (stored.expected) options.rollbacks = stored.expected->history.rollbacks;
  options.last_copy = stored.cluster != 0 && meta::may_hold_last_log(*stored.expected, id);
  options.asks_for_epoch = stored.cluster != 0;
  store::Recovery recovery(**disk, nobody, options);
  if (run_as_far_as_stored(recovery, upto) == store::Recovery::State::failed) {
    return report->wrong(name, "a start is refused: " + recovery.failure().sentence());
  }
  const auto& r = recovery.report();
  if (r.empty) return report->line(name, "a start finds nothing here");
  std::string text =
      fmt::format("a start comes to epoch {} with checkpoint {} ({} rows) and {} records of the redo log", r.epoch,
                  r.checkpoint, r.rows, r.applied);
  if (r.epoch < stored.durable) {
    text += fmt::format("; epoch {} was durable: what is missing has to come from its node group", stored.durable);
  }
  report->line(name, text);
}

bool check_node(const std::string& data_dir, NodeId id) {
  const std::string dir = file_system_of(data_dir, id);
  std::cout << dir << "\n";
  Report report;
  log::Stored stored;
  const std::string path = dir + "/" + os::kMetaFileName;
  if (!os::exists(path)) {
    report.line(os::kMetaFileName, "is missing: the node will join the metadata log as a new member");
  } else if (auto state = os::read_log_file(path); !state.ok()) {
    report.wrong(os::kMetaFileName, state.failure().sentence());
  } else {
    stored = log::look_at(*state);
    report.line(os::kMetaFileName,
                fmt::format("good, snapshot at {} and {} entries, cluster {} node {} durable epoch {}",
                            state->snapshot.index, state->entries.size(), stored.cluster, stored.node, stored.durable));
    if (stored.node != 0 && stored.node != id) {
      report.wrong(os::kMetaFileName, fmt::format("it belongs to node {}", stored.node));
    }
  }
  auto workers = os::worker_directories(dir);
  if (!workers.ok()) {
    report.wrong(dir, workers.failure().sentence());
  } else {
    for (const std::string& w : *workers) check_worker(dir, w, stored, id, &report);
  }
  std::cout << dir << ": " << (report.good ? "good" : "damaged") << "\n";
  return report.good;
}

// The nodes that have files in a data directory.
Result<std::vector<NodeId>> nodes_in(const std::string& data_dir) {
  auto names = os::list_directory(data_dir);
  if (!names.ok()) return names.failure();
  std::vector<NodeId> ids;
  for (unsigned id = 1; id <= limits::kDataNodeIdMax; id++) {
    if (os::is_directory(file_system_of(data_dir, static_cast<NodeId>(id)))) ids.push_back(static_cast<NodeId>(id));
  }
  return ids;
}

}  // namespace

int check_files(const Options& o) {
  const std::string data_dir = o.data_dir.empty() ? "." : o.data_dir;
  auto found = nodes_in(data_dir);
  if (!found.ok()) return complain(found.failure());
  std::vector<NodeId> ids = *found;
  if (o.node_id != 0) std::erase_if(ids, [&](NodeId id) { return id != o.node_id; });
  if (ids.empty()) {
    return complain("'" + data_dir + "' has no files of " +
                    (o.node_id != 0 ? fmt::format("data node {}", o.node_id) : "a data node") +
                    " (ndb_<id>_fs); say where they are with --datadir");
  }
  for (NodeId id : ids) {
    if (Failure f = os::FileKey::of(file_system_of(data_dir, id)).failure()) return complain(f);
    if (Failure f = os::check_unlocked(file_system_of(data_dir, id) + "/lock")) {
      return complain({f.error, f.sentence() + "; stop the node first"});
    }
  }
  bool good = true;
  for (NodeId id : ids) good = check_node(data_dir, id) && good;
  return good ? 0 : 1;
}

}  // namespace ndb::node_program
