#include "backup_own.h"

#include "archive/archive_files.h"
#include "archive/archive_reach.h"
#include "os/files.h"

namespace ndb::cli {
namespace {

// Another host may have other files under the same path.
bool is_on_this_host(const meta::Archive& archive, const BackupRow& backup) {
  if (archive.is_remote) return false;
  if (archive.host == os::host_name()) return true;
  const bool is_beside = archive.place == place_of_directory(backup.directory);
  return is_beside && os::is_directory(archive.place + "/" + feed::directory_of(backup.id));
}

}  // namespace

Result<std::vector<BackupRow>> read_backups(Tool& tool, std::string* json, Time patience) {
  auto r = tool.ask("ndb list backups", {}, patience);
  if (!r) return Tool::unknown_command(r.failure()) ? stock_failure("backup") : r.failure();
  auto v = JsonValue::parse(r->bulk);
  if (!v) return v.failure();
  if (json != nullptr) *json = r->bulk;
  std::vector<BackupRow> all;
  for (const JsonValue& b : (*v)["backups"].items) {
    BackupRow row;
    row.id = b["id"].number();
    row.state = b["state"].text;
    if (b["partial"].boolean()) row.tables.emplace();
    for (const JsonValue& t : b["tables"].items) (row.tables ? *row.tables : row.tables.emplace()).insert(t.text);
    for (const JsonValue& t : b["gone_tables"].items) row.tables->insert(fmt::format("${}", t.number()));
    row.tables_gone = !b["gone_tables"].items.empty();
    row.encrypted = b["encrypted"].boolean();
    row.epoch = b["epoch"].number();
    row.rows = b["rows"].number();
    row.bytes = b["bytes"].number();
    row.percent = b["percent"].number();
    row.error = b["error"].number();
    row.directory = b["directory"].text;
    row.detail = b["detail"].text;
    row.started_s = static_cast<std::int64_t>(b["started_s"].number());
    row.ended_s = static_cast<std::int64_t>(b["ended_s"].number());
    for (const JsonValue& n : b["nodes"].items) row.nodes.push_back(static_cast<NodeId>(n.number()));
    all.push_back(std::move(row));
  }
  return all;
}

bool is_own_damage(const Failure& failure) {
  const bool is_from_node = failure.text.find("' from node ") != std::string::npos;
  return archive::is_damage(failure) || (failure.error == Error::os_failed && is_from_node);
}

Result<client::Cluster*> OwnBackups::cluster() {
  if (!cluster_) cluster_ = connect_cluster(tool_.connectstring);
  if (!*cluster_) return cluster_->failure();
  return (**cluster_).get();
}

Failure OwnBackups::find(const BackupRow& backup, RemoteParts* parts) {
  const auto connected = cluster();
  if (!connected) return connected.failure();
  return find_parts(**connected, backup.listed(), parts);
}

Failure OwnBackups::look_for(const BackupRow& backup) {
  const auto connected = cluster();
  if (!connected) return connected.failure();
  const auto catalog = (*connected)->catalog();
  for (const NodeId writer : backup.nodes) {
    const meta::Node* node = catalog->node(writer);
    if (backup.directory.empty() && node != nullptr && node->state != meta::NodeState::in_sync)
      return {Error::not_ready, fmt::format("node {} has a part of it, and is not in sync", writer)};
  }
  RemoteParts parts;
  return find(backup, &parts);
}

Failure OwnBackups::read(const BackupRow& backup, const std::function<Failure(RemoteParts&)>& test,
                         meta::CopyState if_good) {
  meta::Inspection found = notebook_.begin({}, false);
  RemoteParts parts;
  Failure failure = find(backup, &parts);
  if (!failure) failure = test(parts);
  if (backup.tables || (failure && !is_own_damage(failure))) return failure;
  meta::Copy copy{{}, backup.id, backup.epoch, 0, meta::CopyState::damaged};
  if (failure) {
    copy.trouble = failure.sentence();
  } else {
    copy.state = if_good;
    copy.time_ms = written_ms(parts);
  }
  found.judged.push_back(std::move(copy));
  notebook_.tell(found);
  return failure;
}

Failure OwnBackups::check(const BackupRow& backup) {
  if (!checked_.contains(backup.id)) {
    const Failure missing = look_for(backup);
    const bool is_away = missing && !is_own_damage(missing);
    checked_[backup.id] = is_away ? missing : read(backup, check_parts, meta::CopyState::verified);
  }
  return checked_.at(backup.id);
}

Failure OwnBackups::open(const BackupRow& backup, Bytes passphrases) {
  RemoteParts parts;
  if (Failure failure = find(backup, &parts)) return failure;
  return parts.empty() ? Failure{Error::no_such_backup, {}} : feed::PartReader(parts.front()).open(passphrases);
}

Failure OwnBackups::verify(const BackupRow& backup, Bytes passphrases) {
  const auto test = [&](RemoteParts& parts) { return verify_parts(parts, passphrases); };
  Failure failure = read(backup, test, meta::CopyState::verified);
  if (!failure) checked_[backup.id] = {};
  return failure;
}

void OwnBackups::note_pruned(const std::string& directory) {
  meta::Inspection found = notebook_.begin(directory, false);
  const std::vector<std::string> segments = archive::ArchiveFiles(directory).segments();
  if (segments.empty() || notebook_.known().archive(found.place, false) == nullptr) return;
  found.holes.push_back({0, archive::epoch_before_segment(segments.front()), 0});
  notebook_.tell(found);
}

void OwnBackups::note_complete(const BackupRow& backup) {
  (void)notebook_.begin({}, false);
  if (notebook_.cluster().empty() || backup.tables) return;
  (void)read(
      backup, [](RemoteParts&) { return Failure{}; }, meta::CopyState::stored);  // the cluster knows a close time
}

std::vector<std::string> OwnBackups::verify_archives(const BackupRow& backup, Bytes passphrases) {
  std::vector<std::string> holes;
  (void)notebook_.begin({}, false);
  const std::vector<meta::Archive> archives = notebook_.known().archives;
  const std::uint64_t cluster_id = std::strtoull(notebook_.cluster().c_str(), nullptr, 16);
  for (const meta::Archive& known : archives) {
    if (!is_on_this_host(known, backup) || known.reported < backup.epoch) continue;
    const archive::ArchiveFiles files(known.place);
    const auto reach = archive::read_reach(files.directory(), cluster_id, backup.epoch, known.reported, passphrases);
    if (!reach) continue;  // it may need another passphrase or another user
    meta::Inspection found = notebook_.begin(known.place, false);
    reach->describe(&found);
    notebook_.tell(found);
    const bool begins_later = !reach->damage && !known.spans.empty() && backup.epoch < known.spans.front().since;
    if (!reach->has_hole() || begins_later) continue;
    holes.push_back(fmt::format("the archive in '{}' has a gap after epoch {}{}", known.place, reach->span.epoch,
                                reach->damage ? ": " + reach->damage.sentence() : ""));
  }
  return holes;
}

std::uint64_t OwnBackups::verify_earlier(const std::vector<BackupRow>& all, const BackupRow& damaged,
                                         Bytes passphrases) {
  for (const BackupRow& backup : all) {
    const bool is_beside = place_of_directory(backup.directory) == place_of_directory(damaged.directory);
    if (!backup.kept() || backup.tables || backup.epoch > damaged.epoch || backup.id == damaged.id || !is_beside)
      continue;
    if (check(backup)) continue;
    (void)verify_archives(backup, passphrases);  // the check shows the holes
    return backup.id;
  }
  return 0;
}

}  // namespace ndb::cli
