// How far a restore could reach, by what tools and archivers have noted in the catalog.
#include <catch2/catch.hpp>

#include "mgmt/restore_points.h"
#include "unit/meta/meta_story.h"
#include "view/findings.h"

using namespace ndb;
using meta::CopyState;
using Kind = meta::ProtectionNote::Kind;

namespace {

// Epoch N ends at second N.
struct Protected {
  static constexpr const char* kRemote = "store:bucket";

  Protected() { story.ok(meta::RaiseLevel{meta::kOldestServedLevel}); }
  void note(meta::ProtectionNote note) {
    const meta::NoteProtection command{std::make_shared<meta::ProtectionNote>(std::move(note))};
    REQUIRE(story.apply(command).error == Error::ok);
  }
  void expect(std::uint64_t max_age_s) { note({Kind::expectation, {true, "", kRemote, "", max_age_s, 0}}); }
  void archive(Epoch since, Epoch epoch) {
    now_s = static_cast<std::int64_t>(epoch);
    note({Kind::archiver_runs,
          {},
          {"/spool", "host", kRemote, 10, now_s, {since, epoch, epoch * 1000}, epoch * 1000, false, 0, {}}});
  }
  static meta::Copy copy(std::uint64_t id, CopyState state) { return {kRemote, id, id * 10, id * 10'000, state}; }
  void inspect(meta::Inspection found) {
    found.place = kRemote;
    found.is_remote = true;
    note({Kind::inspection, {}, {}, std::move(found)});
  }
  void judge(std::uint64_t id, CopyState state) { inspect({.place = {}, .judged = {copy(id, state)}}); }
  std::uint64_t reach() const {
    const view::Recovery recovery = mgmt::judge_recovery(story.c, now_s, {});
    return recovery.points.empty() ? 0 : recovery.points.front().time_s;
  }
  std::string warnings() const {
    std::vector<view::Finding> found;
    add_recovery_findings(mgmt::judge_recovery(story.c, now_s, {}), &found);
    std::string all;
    for (const view::Finding& finding : found) {
      if (finding.severity != view::Severity::info) all += finding.sentence + "\n";
    }
    return all;
  }

  meta::test::Story story = meta::test::small_cluster(2);
  std::int64_t now_s = 0;
};

}  // namespace

TEST_CASE("a later report does not close a hole in the archive, and a verification does") {
  Protected p;
  p.archive(5, 30);
  p.judge(1, CopyState::verified);
  CHECK(p.reach() == 30);
  CHECK(p.warnings().empty());
  p.inspect({.place = {}, .holes = {{15, 20, 15'000}}});
  p.archive(5, 40);
  CHECK(p.reach() == 15);
  CHECK_THAT(p.warnings(), Catch::Contains("no full backup that its archive continues"));
  p.inspect({.place = {}, .read = {{10, 35, 35'000}}});
  CHECK(p.reach() == 40);
  CHECK(p.warnings().empty());
}

TEST_CASE("a listing neither overrules a verdict nor loses a later upload") {
  Protected p;
  p.judge(1, CopyState::verified);
  p.judge(2, CopyState::damaged);
  const Version began = p.story.c.version;
  const std::vector<meta::Copy> listed{p.copy(1, CopyState::stored), p.copy(2, CopyState::stored)};
  p.inspect({.place = {}, .began = began, .is_listed = true, .listed = listed});
  CHECK(p.reach() == 10);
  p.judge(3, CopyState::stored);
  p.inspect({.place = {}, .began = began, .is_listed = true, .listed = listed});
  CHECK(p.reach() == 30);
  p.inspect({.place = {}, .began = p.story.c.version, .is_listed = true});
  CHECK(p.reach() == 0);
}

TEST_CASE("only what somebody has stated turns a lack of protection into a warning") {
  Protected p;
  p.judge(1, CopyState::stored);
  p.judge(2, CopyState::missing);
  p.now_s = 100;
  CHECK(p.warnings().empty());
  p.expect(100);
  CHECK_THAT(p.warnings(), Catch::Contains("backup 2 is not in") && Catch::Contains("has been verified"));
  p.judge(2, CopyState::verified);
  p.now_s = 120;
  CHECK(p.warnings().empty());
  p.now_s = 121;
  CHECK_THAT(p.warnings(), Catch::Contains("the newest verified backup"));
  p.note({Kind::expectation});
  CHECK(p.warnings().empty());
}

TEST_CASE("failed uploads do not push the last good copy out of the catalog") {
  Protected p;
  p.judge(1, CopyState::verified);
  for (std::uint64_t id = 2; id < 2 * meta::kCopiesMax; id++) p.judge(id, CopyState::missing);
  CHECK(p.reach() == 10);
  CHECK(protection_of(p.story.c).copies.size() == meta::kCopiesOfPlaceMax + 1);
}

TEST_CASE("backups of chosen tables do not push the last whole one out of the catalog") {
  Protected p;
  p.story.ok(p.story.create("t"));
  for (std::uint64_t id = 1; id <= limits::kBackupsKept + 2; id++) {
    meta::StartBackup start;
    if (id > 1) start.tables = {"t"};
    p.story.ok(start);
    for (const auto state : {meta::BackupState::copying, meta::BackupState::closing})
      p.story.ok(meta::AdvanceBackup{id, 1, state, id});
    p.story.ok(meta::EndBackup{id, 1, Error::ok, {}, 77});
  }
  CHECK(p.reach() == 77);
}

TEST_CASE("an archiver on another host, with the same directory and another remote, hides no dead one") {
  Protected p;
  p.judge(1, CopyState::verified);
  p.archive(5, 30);
  p.now_s = 100;
  meta::Archiver second{"/spool", "other", "store:other", 10, 100, {}, 100'000, false, 0, {}};
  p.note({Kind::archiver_runs, {}, second});
  CHECK_THAT(p.warnings(), Catch::Contains("on host has not reported"));
  p.note({Kind::archiver_stops, {}, second});
  CHECK_THAT(p.warnings(), Catch::Contains("on host has not reported"));
}

TEST_CASE("a failed rehearsal is a warning until one succeeds, and needs feature level 13") {
  Protected p;
  const meta::ProtectionNote failed{.kind = Kind::rehearsal, .rehearsal = {3, "/backups", 60, "a row is cut off"}};
  CHECK(p.story.apply(meta::NoteProtection{std::make_shared<meta::ProtectionNote>(failed)}).error != Error::ok);
  p.story.ok(meta::RaiseLevel{meta::kLevelWithRehearsals});
  p.note(failed);
  CHECK_THAT(p.warnings(), Catch::Contains("backup 3 from '/backups' failed") && Catch::Contains("a row is cut off"));

  Writer encoded;
  meta::encode(encoded, protection_of(p.story.c));
  Reader reader(encoded.view());
  meta::Protection decoded;
  meta::decode(reader, &decoded);
  CHECK(decoded.rehearsal == failed.rehearsal);

  p.note({.kind = Kind::rehearsal, .rehearsal = {.backup = 4}});
  CHECK(p.warnings().empty());
}

TEST_CASE("a backup that nobody has read does not meet an expectation") {
  Protected p;
  p.expect(0);
  p.judge(1, CopyState::stored);
  CHECK_THAT(p.warnings(), Catch::Contains("has been verified"));
  p.judge(1, CopyState::verified);
  CHECK(p.warnings().empty());
}
