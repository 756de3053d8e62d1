#include "view/recovery.h"

#include "base/shell_word.h"
#include "base/text.h"
#include "view/findings.h"

namespace ndb::view {

bool ArchiverState::is_dead() const {
  constexpr std::uint64_t kLeastSilence_s = 5, kMostSilence_s = 60;
  return silent_s >= std::min(kLeastSilence_s + lag_s, kMostSilence_s);
}

void add_recovery_findings(const Recovery& recovery, std::vector<Finding>* found) {
  const auto warn = [&](std::string sentence, std::string advice) {
    found->push_back({Severity::warning, 0, std::move(sentence), std::move(advice)});
  };
  for (const ArchiverState& a : recovery.archivers) {
    const std::string& place = a.remote.empty() ? a.directory : a.remote;
    if (a.is_dead()) {
      warn(fmt::format("the archiver of '{}' on {} has not reported for {} s", place, a.host, a.silent_s),
           fmt::format("start it again, or give it up with 'ndb-mgm backup archive stop --to={}'",
                       shell_word(a.directory)));
    } else if (a.is_late()) {
      warn(fmt::format("the archive in '{}' is {} s behind", place, a.behind_s),
           a.trouble.empty() ? "check its storage, and the archiver's log on " + a.host : a.trouble);
    } else if (a.has_gap && a.remote.empty()) {
      warn(fmt::format("the archive in '{}' has a gap since the last full backup", place), "make a new backup");
    } else if (a.has_gap && recovery.backup != 0) {
      warn(fmt::format("'{}' has no full backup that its archive continues", place), "make one with --remote");
    }
  }
  if (recovery.missing_parts.empty()) return;
  warn(fmt::format("backup {} lacks parts; check the files of {}", recovery.backup, node_list(recovery.missing_parts)),
       "make a new backup; with --remote, it survives the loss of a host");
}

}  // namespace ndb::view
