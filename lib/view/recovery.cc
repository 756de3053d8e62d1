#include "view/recovery.h"

#include "base/shell_word.h"
#include "base/text.h"
#include "view/findings.h"
#include "view/numbers.h"

namespace ndb::view {
namespace {

std::string words_for_place(const std::string& place) {
  return place.empty() ? "the data nodes' directories" : "'" + place + "'";
}

class RecoveryFindings {
 public:
  RecoveryFindings(const Recovery& recovery, std::vector<Finding>* found) : recovery_(recovery), found_(found) {}

  void archiver(const ArchiverState& a) {
    if (a.is_dead()) {
      warn(fmt::format("the archiver of '{}' on {} has not reported for {} s", a.place(), a.host, a.silent_s),
           fmt::format("start it again, or give it up with 'ndb-mgm backup archive stop --to={}'",
                       shell_word(a.directory)));
    } else if (a.is_late()) {
      warn(fmt::format("the archive in '{}' is {} s behind", a.place(), a.behind_s),
           a.trouble.empty() ? "check its storage, and the archiver's log on " + a.host : a.trouble);
    } else if (a.has_gap && a.remote.empty()) {
      warn(fmt::format("the archive in '{}' has a gap since the last full backup", a.place()), "make a new backup");
    } else if (a.has_gap && (recovery_.backup != 0 || !recovery_.points.empty())) {
      warn(fmt::format("'{}' has no full backup that its archive continues", a.place()), "make one with --remote");
    }
  }

  void bad_copy(const BadCopy& copy) {
    if (!copy.is_remote && copy.backup == recovery_.backup && !recovery_.missing_parts.empty()) return;
    const std::string sentence =
        fmt::format("backup {} is {} {}: {}", copy.backup, copy.is_damaged ? "damaged in" : "not in",
                    words_for_place(copy.place), copy.trouble);
    const std::string upload =
        fmt::format("make a new backup, or upload this one with 'ndb-mgm backup fetch {} --remote={}'", copy.backup,
                    shell_word(copy.place));
    // Scripts that have stated nothing rely on the status of the check.
    const Severity severity = recovery_.is_wanted() ? Severity::warning : Severity::info;
    const bool can_upload = copy.is_remote && copy.backup == recovery_.backup;
    found_->push_back({severity, 0, sentence, can_upload ? upload : "make a new backup", true});
  }

  void missing_parts() {
    if (recovery_.missing_parts.empty()) return;
    warn(fmt::format("backup {} lacks parts; check the files of {}", recovery_.backup,
                     node_list(recovery_.missing_parts)),
         "make a new one with 'ndb-mgm backup run'; with --to, every host needs the mount");
  }

  void sole_holders() {
    if (recovery_.sole_holders.empty() || !recovery_.missing_parts.empty()) return;
    const std::uint64_t id = recovery_.backup;
    // `backup start` makes no copies, and scripts that have stated nothing rely on the status of the check.
    found_->push_back({recovery_.is_wanted() ? Severity::warning : Severity::info, 0,
                       fmt::format("backup {} has parts only on {}", id, node_list(recovery_.sole_holders)),
                       fmt::format("'ndb-mgm backup run {}' copies them", id), true});
  }

  void expectation() {
    const meta::Expectation& expected = recovery_.expectation;
    if (!expected.is_stated) return;
    constexpr const char* kRun = "'ndb-mgm backup run' makes one";
    const std::string place = words_for_place(expected.place());
    if (recovery_.expected_point() == nullptr) {
      warn(fmt::format("no backup of all tables could be restored from {}", place), kRun);
    } else if (recovery_.is_overdue() && recovery_.verified_backup == 0) {
      warn(fmt::format("no backup in {} has been verified", place), kRun);
    } else if (recovery_.is_overdue()) {
      warn(fmt::format("the newest verified backup in {} is {} old, and {} are allowed", place,
                       show_seconds(static_cast<double>(recovery_.verified_age_s)),
                       show_seconds(static_cast<double>(expected.max_age_s))),
           kRun);
    }
    if (recovery_.lacks_expected_archiver())
      warn(fmt::format("no archiver writes to '{}'", expected.archive), "'ndb-mgm backup archive start' starts one");
  }

  void accounts() {
    if (recovery_.points.empty() || !recovery_.points.front().omits_accounts) return;
    const RestorePoint* const point = &recovery_.points.front();
    found_->push_back({recovery_.is_wanted() ? Severity::warning : Severity::info, 0,
                       fmt::format("the archive in '{}' lacks a change of accounts", point->archive),
                       "give the archiver's certificate --read=mysql.ndb_accounts, and make a new backup", true});
  }

  void rehearsal() {
    const meta::Rehearsal& failed = recovery_.rehearsal;
    if (failed.trouble.empty()) return;
    const std::string backup = failed.backup == 0 ? "a restore" : fmt::format("backup {}", failed.backup);
    warn(fmt::format("the rehearsal of {} from {} failed at {} UTC: {}", backup, words_for_place(failed.place),
                     show_when(failed.time_s), failed.trouble),
         "remove the cause, and repeat 'ndb-mgm backup rehearse'");
  }

 private:
  void warn(std::string sentence, std::string advice) {
    found_->push_back({Severity::warning, 0, std::move(sentence), std::move(advice)});
  }

  const Recovery& recovery_;
  std::vector<Finding>* const found_;
};

}  // namespace

bool ArchiverState::is_dead() const {
  constexpr std::uint64_t kLeastSilence_s = 5, kMostSilence_s = 60;
  return silent_s >= std::min(kLeastSilence_s + lag_s, kMostSilence_s);
}

std::string RestorePoint::sentence() const {
  std::string source = fmt::format("backup {} in {}", backup, words_for_place(place));
  if (!archive.empty() && archive == place) source = fmt::format("backup {} and the archive in '{}'", backup, place);
  if (!archive.empty() && archive != place) source += fmt::format(" and the archive in '{}'", archive);
  return fmt::format("a restore could reach {} UTC, from {}", show_when(static_cast<std::int64_t>(time_s)), source);
}

const RestorePoint* Recovery::expected_point() const {
  if (points.empty() || points.front().place != expectation.place()) return nullptr;
  return points.front().is_remote == !expectation.remote.empty() ? &points.front() : nullptr;
}

bool Recovery::lacks_expected_archiver() const {
  const auto writes_there = [&](const ArchiverState& a) { return a.place() == expectation.archive; };
  return !expectation.archive.empty() && std::ranges::none_of(archivers, writes_there);
}

bool Recovery::is_overdue() const {
  if (verified_backup == 0) return expectation.is_stated;
  return expectation.max_age_s != 0 && verified_age_s > expectation.max_age_s;
}

void add_recovery_findings(const Recovery& recovery, std::vector<Finding>* found) {
  RecoveryFindings findings(recovery, found);
  for (const BadCopy& copy : recovery.bad_copies) findings.bad_copy(copy);
  for (const ArchiverState& archiver : recovery.archivers) findings.archiver(archiver);
  findings.missing_parts();
  findings.sole_holders();
  findings.expectation();
  findings.accounts();
  findings.rehearsal();
}

}  // namespace ndb::view
