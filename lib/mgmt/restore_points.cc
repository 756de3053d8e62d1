#include "mgmt/restore_points.h"

#include "base/text.h"
#include "meta/backup_order.h"

namespace ndb::mgmt {
namespace {

using meta::CopyState;

constexpr std::uint64_t kLeastUploadPatience_s = 600;
constexpr std::uint64_t kUploadBytesASecondMin = 1'000'000;

// The copies in one place, the newest first.
struct Shelf {
  std::string place;
  bool is_remote = false;
  std::vector<meta::Copy> copies{};

  const meta::Copy* newest_good() const {
    const auto found = std::ranges::find_if(copies, &meta::Copy::is_good);
    return found == copies.end() ? nullptr : &*found;
  }
};

class Judge {
 public:
  Judge(const meta::Catalog& catalog, std::int64_t now_s, view::Recovery seen)
      : catalog_(catalog), now_s_(now_s), recovery_(std::move(seen)) {}

  view::Recovery run() {
    recovery_.expectation = protection_.expectation;
    recovery_.rehearsal = protection_.rehearsal;
    shelve_own_files();
    shelve_remote_copies();
    for (const Shelf& shelf : shelves_) {
      add_point(shelf);
      add_bad_copy(shelf);
      count_verified(shelf);
    }
    std::ranges::stable_sort(recovery_.points, std::greater(), [&](const view::RestorePoint& point) {
      return std::tuple(is_expected(point.place, point.is_remote), point.epoch, point.is_remote);
    });
    std::erase_if(recovery_.archivers, [&](const view::ArchiverState& on_board) {
      return std::ranges::count(protection_.archivers, on_board.directory, &meta::Archiver::directory) != 0;
    });
    for (const meta::Archiver& archiver : protection_.archivers) add_archiver(archiver);
    std::ranges::stable_sort(recovery_.archivers, {}, &view::ArchiverState::directory);
    find_good_backup();
    return std::move(recovery_);
  }

 private:
  std::uint64_t seconds_since(std::int64_t time_s) const {
    return time_s < now_s_ ? static_cast<std::uint64_t>(now_s_) - static_cast<std::uint64_t>(time_s) : 0;
  }
  std::uint64_t seconds_since_ms(std::uint64_t time_ms) const {
    return seconds_since(static_cast<std::int64_t>(time_ms / 1000));
  }

  bool is_expected(const std::string& place, bool is_remote) const {
    const meta::Expectation& expected = protection_.expectation;
    return expected.is_stated && place == expected.place() && is_remote == !expected.remote.empty();
  }

  Shelf& shelf_of(const std::string& place, bool is_remote) {
    for (Shelf& shelf : shelves_) {
      if (shelf.place == place && shelf.is_remote == is_remote) return shelf;
    }
    return shelves_.emplace_back(Shelf{place, is_remote});
  }

  static std::string place_of(const meta::Backup& backup) {
    if (backup.options.directory.empty()) return {};
    std::vector<std::string_view> folders;
    for (const std::string_view folder : split_words(backup.options.directory, "/")) {
      if (folder == ".." && !folders.empty()) folders.pop_back();
      if (folder != "." && folder != "..") folders.push_back(folder);
    }
    return meta::name_of_place(fmt::format("/{}", fmt::join(folders, "/")));
  }

  // Without a shared directory, each part is on the host of its writer. Only the newest backup's copies are known.
  bool lacks_a_writer(const meta::Backup& backup) const {
    const auto is_away = [&](const auto& writer) {
      if (backup.id == recovery_.backup && std::ranges::contains(recovery_.copied_parts, writer.first)) return false;
      const meta::Node* node = catalog_.node(writer.first);
      return node == nullptr || node->state == meta::NodeState::down;
    };
    return backup.options.directory.empty() && std::ranges::any_of(backup.writers, is_away);
  }

  // What has taken files of the newest backup has probably taken those of the earlier ones, too.
  bool is_suspect(const meta::Backup& backup, const meta::Copy& copy) const {
    const auto watched = catalog_.backup_jobs.find(recovery_.backup);
    if (recovery_.missing_parts.empty() || watched == catalog_.backup_jobs.end()) return false;
    if (backup.id == recovery_.backup) return true;
    if (place_of(backup) != place_of(watched->second)) return false;
    const meta::Copy* newest = protection_.copy({}, recovery_.backup);
    const bool loss_was_inspected = newest != nullptr && newest->state == CopyState::damaged;
    return !loss_was_inspected || copy.state != CopyState::verified || copy.noted < newest->noted;
  }

  void shelve_own_files() {
    const std::vector<const meta::Backup*> backups = meta::backups_by_age(catalog_);
    for (auto newer = backups.rbegin(); newer != backups.rend(); ++newer) {
      const meta::Backup& backup = **newer;
      if (backup.state != meta::BackupState::done || !backup.tables.empty()) continue;
      meta::Copy copy{{}, backup.id, backup.epoch, 0, CopyState::stored};
      const meta::Copy* noted = protection_.copy({}, backup.id);
      if (noted != nullptr && noted->epoch == backup.epoch) copy = *noted;
      if (copy.time_ms == 0) copy.time_ms = static_cast<std::uint64_t>(backup.ended_s) * 1000;
      if (copy.is_good() && (lacks_a_writer(backup) || is_suspect(backup, copy))) copy.state = CopyState::awaited;
      shelf_of(place_of(backup), false).copies.push_back(std::move(copy));
    }
  }

  // A tool that is killed cannot say that its upload has failed.
  void judge_awaited(meta::Copy* copy) const {
    const auto found = catalog_.backup_jobs.find(copy->backup);
    if (found == catalog_.backup_jobs.end() || found->second.state != meta::BackupState::done) return;
    const meta::Backup& backup = found->second;
    const std::int64_t began_s = std::max(backup.ended_s, static_cast<std::int64_t>(copy->time_ms / 1000));
    if (seconds_since(began_s) < kLeastUploadPatience_s + backup.bytes / kUploadBytesASecondMin) return;
    copy->state = CopyState::missing;
    copy->trouble = "its upload has not ended";
  }

  void shelve_remote_copies() {
    for (auto newer = protection_.copies.rbegin(); newer != protection_.copies.rend(); ++newer) {
      if (newer->remote.empty() || newer->state == CopyState::pruned) continue;
      meta::Copy& copy = shelf_of(newer->remote, true).copies.emplace_back(*newer);
      if (copy.state == CopyState::awaited) judge_awaited(&copy);
    }
  }

  // `ndb-restore --archive` joins any local archive to the nodes' files, but a remote has only its own.
  static bool can_join(const Shelf& shelf, const meta::Archive& archive) {
    return archive.is_remote == shelf.is_remote && (!shelf.is_remote || archive.place == shelf.place);
  }

  void add_point(const Shelf& shelf) {
    const meta::Copy* copy = shelf.newest_good();
    if (copy == nullptr) return;
    view::RestorePoint point{shelf.place, shelf.is_remote, copy->backup, {}, copy->epoch, copy->time_ms / 1000};
    for (const meta::Archive& archive : protection_.archives) {
      const meta::Span* span = can_join(shelf, archive) ? archive.span_of(copy->epoch) : nullptr;
      if (span == nullptr || span->epoch <= point.epoch) continue;
      point.archive = archive.place;
      point.epoch = span->epoch;
      point.time_s = std::max(span->time_ms, copy->time_ms) / 1000;
      point.omits_accounts = archive.omits_accounts > copy->epoch;
    }
    recovery_.points.push_back(std::move(point));
  }

  // A place that is not expected matters until a later backup has gone elsewhere.
  bool is_given_up(const Shelf& shelf, const meta::Copy& newest) const {
    if (is_expected(shelf.place, shelf.is_remote)) return false;
    const auto writes_there = [&](const meta::Archiver& a) { return shelf.is_remote && a.remote == shelf.place; };
    if (std::ranges::any_of(protection_.archivers, writes_there)) return false;
    if (protection_.expectation.is_stated && (shelf.is_remote || !protection_.expectation.remote.empty())) return true;
    return std::ranges::any_of(shelves_, [&](const Shelf& other) {
      const meta::Copy* good = other.newest_good();
      if (good == nullptr || newest.epoch == 0) return false;
      return good->epoch > newest.epoch || (good->epoch == newest.epoch && other.is_remote);
    });
  }

  void add_bad_copy(const Shelf& shelf) {
    const auto has_verdict = [](const meta::Copy& copy) { return copy.state != CopyState::awaited; };
    const auto newest = std::ranges::find_if(shelf.copies, has_verdict);
    if (newest == shelf.copies.end() || newest->is_good() || is_given_up(shelf, *newest)) return;
    recovery_.bad_copies.push_back(
        {shelf.place, shelf.is_remote, newest->backup, newest->state == CopyState::damaged, newest->trouble});
  }

  void count_verified(const Shelf& shelf) {
    if (protection_.expectation.is_stated && !is_expected(shelf.place, shelf.is_remote)) return;
    const auto copy = std::ranges::find(shelf.copies, CopyState::verified, &meta::Copy::state);
    if (copy == shelf.copies.end()) return;
    const std::uint64_t age_s = seconds_since_ms(copy->time_ms);
    if (recovery_.verified_backup != 0 && recovery_.verified_age_s <= age_s) return;
    recovery_.verified_backup = copy->backup;
    recovery_.verified_age_s = age_s;
  }

  // No good backup lies in the part of the archive that is still growing.
  bool has_gap(const meta::Archiver& archiver) const {
    const meta::Archive* archive = protection_.archive(archiver.place(), !archiver.remote.empty());
    if (archiver.written.epoch == 0 || archive == nullptr) return archiver.has_gap;
    const bool end_is_lost = archive->spans.empty() || archive->spans.back().epoch < archive->reported;
    const Epoch since = end_is_lost ? archive->reported : archive->spans.back().since;
    bool has_backups = archive->is_remote || archiver.has_gap;
    for (const Shelf& shelf : shelves_) {
      if (!can_join(shelf, *archive)) continue;
      for (const meta::Copy& copy : shelf.copies) {
        const bool is_only_away = !shelf.is_remote && copy.state == CopyState::awaited;  // that has its own warning
        if ((copy.is_good() || is_only_away) && copy.epoch >= since) return false;
        has_backups = true;
      }
    }
    return has_backups;
  }

  void add_archiver(const meta::Archiver& archiver) {
    recovery_.archivers.push_back({archiver.directory, archiver.host, archiver.remote, archiver.lag_s,
                                   seconds_since_ms(archiver.current_ms), seconds_since(archiver.reported_s),
                                   has_gap(archiver), archiver.trouble});
  }

  // One that was meant for a remote is good only there.
  bool is_good(const meta::Backup& backup) const {
    bool was_uploaded = false;
    for (const meta::Copy& copy : protection_.copies) {
      if (copy.remote.empty() || copy.backup != backup.id) continue;
      if (copy.is_good() || copy.state == CopyState::lost) return true;  // an outage undoes no success
      was_uploaded = true;
    }
    const meta::Copy* own = protection_.copy({}, backup.id);
    return !was_uploaded && protection_.expectation.remote.empty() && (own == nullptr || own->is_good());
  }

  void find_good_backup() {
    for (const meta::Backup* backup : meta::backups_by_age(catalog_)) {
      const bool is_whole = backup->state == meta::BackupState::done && backup->tables.empty();
      if (is_whole && is_good(*backup)) recovery_.good_backup = backup->id;
    }
  }

  const meta::Catalog& catalog_;
  const meta::Protection& protection_ = protection_of(catalog_);
  const std::int64_t now_s_;
  view::Recovery recovery_;
  std::vector<Shelf> shelves_;
};

}  // namespace

view::Recovery judge_recovery(const meta::Catalog& catalog, std::int64_t now_s, view::Recovery seen) {
  return Judge(catalog, now_s, std::move(seen)).run();
}

}  // namespace ndb::mgmt
