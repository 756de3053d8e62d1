#include "earlier_files.h"

#include "base/text.h"
#include "cli/server_command.h"
#include "disk/data_directory.h"
#include "disk/file_disk.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "log/stored.h"
#include "os/daemon.h"
#include "os/file_key.h"

namespace ndb::node_program {

namespace {

bool is_worker_directory(const std::string& name) {
  return name.size() > 1 && name[0] == 'w' && name.find_first_not_of("0123456789", 1) == std::string::npos;
}
// Files that a data node makes in its ndb_<id>_fs.
bool is_ours(const std::string& name) {
  return name == kLock || name.starts_with(os::kMetaFileName) || is_worker_directory(name);
}

}  // namespace

EarlierFiles::EarlierFiles(const std::string& directory, NodeId id, const Settings& settings, const Options& options)
    : directory_(directory),
      id_(id),
      settings_(settings),
      options_(options),
      forced_by_operator_(options.force && !os::is_started_again()),
      set_({directory, is_ours}, kLock) {}

Failure EarlierFiles::check_contents() const {
  const auto is_known = [](const std::string& name) { return is_ours(name) || os::SetAside::is_its_name(name); };
  return os::check_contents({directory_, is_known}, "give the node a data directory of its own");
}

// The rows are in the workers' directories, so their headers count before the metadata file. Files that cannot be read,
// as under another password, may be anybody's.
EarlierFiles::Owner EarlierFiles::owner_of(const std::string& directory) const {
  const auto workers = os::worker_directories(directory);
  if (!workers || workers->empty()) return Owner::nobody;
  const auto state = os::read_log_file(directory + "/" + os::kMetaFileName);
  const log::Stored stored = state ? log::look_at(*state) : log::Stored{};
  const auto is_this_node = [&](std::uint64_t cluster, NodeId node) {
    return cluster == settings_.cluster && node == id_;
  };
  const std::string prefix = directory + "/";
  bool own = false, foreign = false;
  for (const std::string& worker : *workers) {
    const auto disk = os::FileDisk::open_to_read(prefix + worker);
    const store::DiskIdentity whose = disk ? (*disk)->identity() : store::DiskIdentity{};
    if (whose.node != 0 ? is_this_node(whose.cluster, whose.node) : is_this_node(stored.cluster, stored.node)) {
      own = true;
    } else if (!disk) {
      foreign = true;
    } else {
      const auto found = (*disk)->list();
      const bool without_tables =
          stored.cluster != 0 && stored.cluster == whose.cluster && stored.expected->tables.empty();
      const bool written = !found.checkpoints.empty() || found.redo_end > found.redo_begin || found.next_lost;
      foreign = foreign || (written && !without_tables);
    }
  }
  return foreign ? Owner::another : own ? Owner::this_node : Owner::nobody;
}

// Checks that the metadata log here belongs to this cluster and this node. Reads only.
Failure EarlierFiles::check_stored() const {
  const std::string path = directory_ + "/" + os::kMetaFileName;
  if (!os::exists(path)) return {};
  auto state = os::read_log_file(path);
  if (!state.ok()) {
    if (!os::is_damage(state.failure())) return state.failure();
    return {Error::os_failed, state.failure().sentence() +
                                  ": move it away with its -wal and -shm, but not its .key, and start the node again; "
                                  "the rows stay, and the others send the metadata"};
  }
  const log::Stored stored = log::look_at(*state);
  auto refused = [&](const std::string& why) {
    return Failure{Error::wrong_cluster,
                   "metadata file '" + path + "' " + why +
                       ": start the node with --initial, which sets these files aside, or give it its own directory"};
  };
  if (stored.cluster != 0 && settings_.cluster != 0 && stored.cluster != settings_.cluster) {
    std::string why = fmt::format("belongs to another cluster ({}, this one is {})", stored.cluster, settings_.cluster);
    const auto& image = stored.generation.image;
    if (image != nullptr && image->replicas != settings_.replicas) {
      why += fmt::format(" with NoOfReplicas={} (here {})", image->replicas, settings_.replicas);
    }
    if (settings_.provisional)
      why += "; to keep its rows, correct the configuration file and restart the management servers with --initial";
    return refused(why +
                   "; if this cluster has replaced that one by mistake, stop the management servers, move their "
                   "files away and start them without --initial (see also --force-quorum in ndb-node(8)); if not");
  }
  if (stored.node != 0 && stored.node != id_) {
    return refused(fmt::format("belongs to node {}, not to node {}", stored.node, id_));
  }
  return {};
}

// Checks that --initial does not delete the only copy of some rows.
Failure EarlierFiles::check_dispensable(const std::string& directory) const {
  if (!settings_.last_copy || settings_.diskless || !os::exists(directory + "/w0")) return {};
  if (const auto state = os::read_log_file(directory + "/" + os::kMetaFileName)) {
    const log::Stored stored = log::look_at(*state);
    const meta::Node* self = stored.expected->node(id_);
    const bool without_rows = self == nullptr || !holds_fragments(*stored.expected, self->group);
    if (stored.cluster != 0 && (stored.cluster != settings_.cluster || without_rows)) return {};
  }
  return {
      Error::would_lose_group,
      fmt::format(
          "no other member of its node group is in sync, so --initial may delete the last copy of the rows of node {}; "
          "start it without --initial, or start another member first, or add --force",
          id_)};
}

// `own_set`: the node's own files are the ones that were set aside.
Failure EarlierFiles::check_start(bool own_set) const {
  if (options_.force) return {};
  if (own_set && (!options_.initial || check_dispensable(set_.path()))) {
    return {Error::wrong_cluster,
            fmt::format("the files of node {} of this cluster were set aside in '{}': put that directory in the place "
                        "of '{}' and start the node without --initial (see ndb-node(8)), or delete them with {}",
                        id_, set_.path(), directory_, options_.initial ? "--force" : "--initial")};
  }
  if (!options_.initial) return check_stored();
  // A node that restarts itself follows an order that was checked, or has files that are of no use.
  if (!settings_.no_room.empty() && !os::is_started_again() && owner_of(directory_) == Owner::this_node)
    return {Error::not_enough_memory,
            "--initial would delete files whose rows do not fit again: " + settings_.no_room + ", or add --force"};
  return check_dispensable(directory_);
}

// For the redo log, in the place of the present files, once `gained` bytes have become free besides.
Failure EarlierFiles::check_room(std::uint64_t gained) const {
  Failure f = os::FileDisk::check_room(directory_, settings_.workers(), settings_.redo(), options_.initial, gained);
  if (f && gained == 0 && os::exists(set_.path()))
    f.text += fmt::format("; the files that were set aside in '{}' take {} MB", set_.path(), set_.bytes() >> 20);
  return f;
}

// Whether the present files are to be set aside. Refuses if the redo log has no room.
Result<bool> EarlierFiles::plan_room(bool foreign, bool own_set) const {
  if (settings_.diskless) return foreign;
  const std::uint64_t needed = settings_.redo_file_bytes * settings_.redo_files * settings_.workers();
  const auto free = os::free_bytes(directory_);
  if (!free) return free.failure();
  if (foreign && (*free >= needed || *free + set_.bytes_gained() >= needed)) return true;
  if (Failure f = check_room(own_set ? set_.bytes() : 0)) return f;
  if (!foreign || forced_by_operator_) return false;
  return Failure{
      Error::os_failed,
      fmt::format("the files in '{}' may be another cluster's only copy, and the disk has no room for a redo "
                  "log of {} MB beside them; check the connect string, then make room, or add --force to "
                  "delete them",
                  directory_, needed >> 20)};
}

Failure EarlierFiles::set_aside() {
  const bool replaces = os::exists(set_.path());
  if (Failure f = set_.move()) return f;
  notice_ = fmt::format(
      "the earlier files were not this node's, or could not be read; they are set aside in '{}' ({} MB){}; remove that "
      "directory if nobody needs them, or see ndb-node(8) to get them back",
      set_.path(), (set_.bytes() >> 20) + 1, replaces ? ", in the place of an earlier set" : "");
  return {};
}

Result<os::Fd> EarlierFiles::prepare(const std::string& about) {
  const std::string lock_path = directory_ + "/" + kLock;
  if (set_.interrupted()) {
    const auto held = os::lock_file(lock_path, about);
    if (Failure f = held ? set_aside() : held.failure()) return f;
  }
  const bool has_set = os::exists(set_.path());
  const Owner owner = options_.initial || has_set ? owner_of(directory_) : Owner::nobody;
  const bool own_set = has_set && owner != Owner::this_node && owner_of(set_.path()) == Owner::this_node;
  if (Failure f = check_start(own_set)) return f;
  if (Failure f = os::make_directories(directory_)) return f;
  auto lock = os::lock_file(lock_path, about);
  if (!lock) return lock;
  // A node that follows its servers back into its earlier cluster cannot know whether its peers have all its rows.
  const bool removes_set = own_set && (forced_by_operator_ || !options_.force);
  const auto keep = plan_room(options_.initial && owner == Owner::another, removes_set);
  if (!keep) return keep.failure();
  const auto clear = [&] {
    if (!options_.initial) return Failure{};
    if (*keep) return set_aside();
    if (Failure f = removes_set ? set_.remove() : Failure{}) return f;
    return os::remove_contents({directory_, is_ours}, kLock);
  };
  if (Failure f = os::FileKey::prepare(directory_, settings_.encrypted_files, clear)) return f;
  return lock;
}

Failure EarlierFiles::prepare_data_files(const std::string& directory) const {
  if (!os::exists(directory) || cli::real_path(directory) == cli::real_path(directory_)) return {};
  const os::SetAside set({directory, is_worker_directory}, {});
  if (!notice_.empty() || set.interrupted()) return set.move();
  const auto workers = options_.initial ? os::worker_directories(directory) : std::vector<std::string>();
  if (!workers) return workers.failure();
  for (const std::string& worker : *workers) {
    if (Failure f = os::DataDirectory::remove_files(fmt::format("{}/{}", directory, worker))) return f;
  }
  return {};
}

}  // namespace ndb::node_program
