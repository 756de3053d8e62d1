// Old entries keep their meaning: the logs that each release recorded (tests/release/record_log.cc) lead to the
// catalogs that it recorded. If a test here fails, a rule has changed without a new feature level.
#include <catch2/catch.hpp>
#include <cstdio>
#include <filesystem>

#include "log/earlier_entries.h"
#include "log/stored.h"
#include "meta/entry.h"

using namespace ndb;

namespace {

const std::filesystem::path kReleases = NDB_PROJECT_DIR "/tests/fixtures/releases";

struct RecordedLog {
  log::Store::State state;
  std::vector<std::pair<bool, bool>> outcomes;  // of each entry: accepted, changed
  std::map<Version, meta::Catalog> catalogs;
};

std::string unpacked(const std::filesystem::path& file) {
  // NOLINTNEXTLINE(bugprone-command-processor)
  FILE* pipe = ::popen(("xz -dc '" + file.string() + "'").c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string all;
  char buffer[4096];
  while (const std::size_t n = std::fread(buffer, 1, sizeof buffer, pipe)) all.append(buffer, n);
  REQUIRE(::pclose(pipe) == 0);
  return all;
}

std::vector<RecordedLog> recorded_logs(const std::filesystem::path& file) {
  const std::string bytes = unpacked(file);
  std::vector<RecordedLog> logs;
  for (Reader r(bytes); r.left() > 0 && !r.bad();) {
    const char kind = r.get<char>();
    if (kind == 'L') {
      logs.emplace_back();
      continue;
    }
    RecordedLog& recorded = logs.back();
    const Bytes data = r.bytes32();
    if (kind == 'E') {
      recorded.state.entries.push_back({recorded.outcomes.size() + 2, 1, 1, std::string(data)});
      const bool accepted = r.u8() != 0;
      recorded.outcomes.emplace_back(accepted, r.u8() != 0);
    } else {
      Reader in(data);
      REQUIRE(decode(in, &recorded.catalogs[recorded.state.last_index()]));
    }
  }
  REQUIRE(logs.size() >= 10);
  return logs;
}

// Of all but sentences. Version 0.1 did not note which groups a job drains, and counted the moved rows differently.
std::uint64_t meaning_of(meta::Catalog c, bool of_0_1) {
  c.requests.clear();
  for (auto& [id, backup] : c.backup_jobs) backup.detail.clear();
  for (auto& [id, job] : c.jobs) {
    job.detail.clear();
    if (of_0_1) job.drain.clear();
    if (of_0_1) job.rows_moved = 0;
  }
  return fingerprint(c);
}

// The first entry that does something else than was recorded; 0 = none. Replays from a recorded catalog.
Version first_difference(const RecordedLog& recorded, Version from, bool of_0_1) {
  meta::Catalog c = from == 0 ? meta::Catalog() : recorded.catalogs.at(from);
  for (const log::Entry& e : recorded.state.entries) {
    meta::Entry entry;
    if (e.index <= from) continue;
    if (!log::read_command(e, &entry)) return e.index;
    const meta::CommandResult result = apply(&c, e.index, entry.command, entry.rules);
    if (std::pair(result.error == Error::ok, result.changed) != recorded.outcomes[e.index - 2]) return e.index;
    const auto then = recorded.catalogs.find(e.index);
    if (then != recorded.catalogs.end() && meaning_of(c, of_0_1) != meaning_of(then->second, of_0_1)) return e.index;
  }
  return 0;
}

// What the release would have left in its store. It was created by 0.1, as every store at level 1 may be.
log::Mirror mirror_of(const RecordedLog& recorded, bool of_0_1) {
  const auto& [version, last] = *recorded.catalogs.rbegin();
  return {true, of_0_1, version, [of_0_1, meaning = meaning_of(last, of_0_1)](const meta::Catalog& c) {
            return meaning_of(c, of_0_1) == meaning;
          }};
}

}  // namespace

TEST_CASE("the recorded logs of every release replay to their catalogs, from the beginning and from a snapshot") {
  int releases = 0;
  for (const auto& file : std::filesystem::directory_iterator(kReleases)) {
    const std::string name = file.path().filename();
    if (!name.ends_with(".logs.xz")) continue;
    releases++;
    const bool of_0_1 = name.starts_with("0.1.");
    for (RecordedLog& recorded : recorded_logs(file.path())) {
      CAPTURE(name);
      const auto marked = mark_earlier_entries(&recorded.state, mirror_of(recorded, of_0_1));
      CHECK(first_difference(recorded, 0, of_0_1) == 0);
      CHECK(first_difference(recorded, std::next(recorded.catalogs.begin(), 4)->first, of_0_1) == 0);
      REQUIRE(marked.ok());
      if (!of_0_1) CHECK(marked->empty());  // the release can still read its store
    }
  }
  CHECK(releases >= 2);
}

TEST_CASE("the logs of release 1.2.0 have full-text and global indexes") {
  std::size_t fulltext = 0, global = 0;
  for (const RecordedLog& recorded : recorded_logs(kReleases / "1.2.0.logs.xz")) {
    const meta::Catalog& last = recorded.catalogs.rbegin()->second;
    for (const auto& [id, outline] : last.tables.outlines()) {
      fulltext += last.table(id)->fulltext.size();
      global += last.table(id)->global_indexes();
    }
  }
  CHECK(fulltext > 0);
  CHECK(global > 0);
}

TEST_CASE("the logs of release 1.3.0 have stop words and the collations of feature level 11") {
  std::size_t stop_words = 0, sensitive = 0;
  for (const RecordedLog& recorded : recorded_logs(kReleases / "1.3.0.logs.xz")) {
    const meta::Catalog& last = recorded.catalogs.rbegin()->second;
    for (const auto& [id, outline] : last.tables.outlines()) {
      for (const meta::FullTextIndex& index : last.table(id)->fulltext) stop_words += index.stop_words.size();
      for (const meta::Column& column : last.table(id)->columns) sensitive += is_sensitive(column.collation) ? 1U : 0U;
    }
  }
  CHECK(stop_words > 0);
  CHECK(sensitive > 0);
}

TEST_CASE("the logs of version 0.1 need their marks, and are refused when they pass for those of a later release") {
  int misread = 0;
  for (RecordedLog& recorded : recorded_logs(kReleases / "0.1.0.logs.xz")) {
    log::Mirror mirror = mirror_of(recorded, true);
    mirror.written_by_0_1 = false;
    if (mirror.shows(*look_at(recorded.state).expected)) continue;
    misread++;
    CHECK(mark_earlier_entries(&recorded.state, mirror).error() == Error::version_moved);
  }
  CHECK(misread >= 5);
}

// Stores hold these digests, so another value would keep every server from starting.
TEST_CASE("the digests of recorded entries never change") {
  std::uint64_t sum = 0;
  for (const RecordedLog& recorded : recorded_logs(kReleases / "1.0.1.logs.xz")) {
    meta::Catalog c;
    for (const log::Entry& e : recorded.state.entries) {
      meta::Entry entry;
      if (!log::read_command(e, &entry)) FAIL("entry " << e.index << " is malformed");
      const meta::Catalog before = c;
      const meta::CommandResult result = apply(&c, e.index, entry.command);
      sum += digest_of(before, c, result);
    }
  }
  CHECK(sum == 0x9f13186b0d498e00);
}
