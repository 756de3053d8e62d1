// Whether a lost cluster could be restored, how far, and whether that is what the operator expects.
#pragma once
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "meta/protection.h"

namespace ndb::view {

struct Finding;

inline constexpr std::uint64_t kLagsUntilLate = 6;

struct ArchiverState {
  std::string directory, host, remote;
  std::uint64_t lag_s = 0;     // its --lag
  std::uint64_t behind_s = 0;  // the age of the oldest commit that the archive may lack; with a remote, there
  std::uint64_t silent_s = 0;  // since its last report
  bool has_gap = false;        // since the last backup of all tables
  std::string trouble;         // why its last upload has failed
  NDB_FIELDS(directory, host, remote, lag_s, behind_s, silent_s, has_gap, trouble)

  const std::string& place() const { return remote.empty() ? directory : remote; }
  bool is_dead() const;
  bool is_late() const { return behind_s > kLagsUntilLate * lag_s; }
};

// The furthest that a restore from one place could reach, with the newest good backup there.
struct RestorePoint {
  std::string place;  // empty: the data nodes' own directories
  bool is_remote = false;
  std::uint64_t backup = 0;
  std::string archive{};  // the place of the archive that continues the backup; empty: none
  std::uint64_t epoch = 0, time_s = 0;
  bool omits_accounts = false;  // the archive lacks a change of an account
  NDB_FIELDS(place, is_remote, backup, archive, epoch, time_s, omits_accounts)

  std::string sentence() const;
};

// The newest backup of a place is no good there.
struct BadCopy {
  std::string place;
  bool is_remote = false;
  std::uint64_t backup = 0;
  bool is_damaged = false;  // else it is missing
  std::string trouble;
  NDB_FIELDS(place, is_remote, backup, is_damaged, trouble)
};

struct Recovery {
  std::vector<ArchiverState> archivers;
  std::uint64_t backup = 0;           // the newest complete one, preferably of all tables; 0 = none
  std::vector<NodeId> missing_parts;  // its writers whose files are gone
  meta::Expectation expectation{};
  std::vector<RestorePoint> points{};  // that of the expected place first, and then the furthest
  std::vector<BadCopy> bad_copies{};
  std::uint64_t good_backup = 0;  // the newest one of all tables that is neither damaged nor kept from its remote
  std::uint64_t verified_backup = 0, verified_age_s = 0;  // the newest one in the expected place, if one is expected
  std::vector<NodeId> copied_parts{};  // writers of `backup` whose files another running member has, too
  meta::Rehearsal rehearsal{};
  std::vector<NodeId> sole_holders{};  // they have the only copy of a part of `backup`, and a peer could have another
  NDB_FIELDS(archivers, backup, missing_parts, expectation, points, bad_copies, good_backup, verified_backup,
             verified_age_s, copied_parts, rehearsal, sole_holders)

  // Otherwise nobody has asked for protection, and a lack of it is no warning.
  bool is_wanted() const { return expectation.is_stated || !archivers.empty(); }
  const RestorePoint* expected_point() const;  // null: no restore is possible from that place
  bool lacks_expected_archiver() const;
  bool is_overdue() const;  // the expected place has no verified backup that is young enough
};

// The reply to `ndb get protection`.
struct KnownProtection {
  std::string cluster;
  Version version = 0;
  meta::Protection protection;
  NDB_FIELDS(cluster, version, protection)
};

// The bulk of `ndb note protection` and `ndb expect backups`.
struct ClusterNote {
  std::string cluster;
  meta::ProtectionNote note;
  NDB_FIELDS(cluster, note)
};

void add_recovery_findings(const Recovery& recovery, std::vector<Finding>* found);

}  // namespace ndb::view
