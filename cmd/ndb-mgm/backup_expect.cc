#include "backup_expect.h"

#include "admin/protection.h"
#include "archive/remote.h"
#include "cli/duration.h"
#include "view/json_records.h"
#include "wire/records.h"

namespace ndb::cli {
namespace {

Result<meta::Expectation> expectation_in(const ExpectOptions& options) {
  meta::Expectation expected;
  expected.directory = place_of_directory(options.directory);
  expected.remote = archive::Remote::normalised(options.remote);
  expected.keep = options.keep;
  const bool names_remote = !archive::Remote::check(options.archive);
  expected.archive = names_remote ? archive::Remote::normalised(options.archive) : place_of_directory(options.archive);
  if (!options.max_age.empty()) {
    const std::optional<std::uint64_t> seconds = seconds_in(options.max_age);
    if (!seconds || *seconds == 0) return {Error::bad_definition, "--max-age takes a duration such as 90m, 26h or 8d"};
    expected.max_age_s = *seconds;
  }
  if (archive::is_url(options.archive))
    return {Error::bad_definition, "--archive takes a directory or NAME:PATH, no URL"};
  for (const std::string& place : {expected.directory, expected.remote, expected.archive}) {
    if (place.size() <= wire::kRecordTextBytesMax && view::printable(place) == place) continue;
    return {Error::bad_definition,
            fmt::format("a place has at most {} bytes of printable text", wire::kRecordTextBytesMax)};
  }
  expected.is_stated = expected != meta::Expectation{};
  return expected;
}

std::string words_for(const meta::Expectation& expected) {
  if (!expected.is_stated) return "no backups are expected";
  std::string words = "backups are expected in ";
  words += expected.directory.empty() ? "the data nodes' directories" : "'" + expected.directory + "'";
  if (!expected.remote.empty()) words += fmt::format(" and in '{}'", expected.remote);
  if (expected.max_age_s != 0)
    words += fmt::format("; a verified one is at most {} old", show_seconds(static_cast<double>(expected.max_age_s)));
  if (expected.keep != 0) words += fmt::format("; 'backup run' keeps {}", expected.keep);
  if (!expected.archive.empty()) words += fmt::format("; an archiver writes to '{}'", expected.archive);
  return words;
}

void print_expectation(const Tool& tool, const meta::Expectation& expected, bool changed, const std::string& text) {
  if (!tool.json()) return print_line(text);
  text::Json j;
  j.object().member("format_version", 1).member("changed", changed).member("text", text);
  view::write_json(j.name("expectation"), expected);
  print_line(j.end_object().text());
}

}  // namespace

int expect_backups(Tool& tool, const ExpectOptions& options) {
  const auto expected = expectation_in(options);
  if (!expected) return tool.usage(expected.failure().sentence());
  if (options.withdraws && expected->is_stated) return tool.usage("'backup expect none' takes no places or limits");
  const auto known = read_protection(tool);
  if (!known && Tool::unknown_command(known.failure())) return tool.refuse_stock("backup expect");
  if (!known) return tool.fail(known.failure());
  if (!options.withdraws && !expected->is_stated) {
    print_expectation(tool, known->protection.expectation, false, words_for(known->protection.expectation));
    return kExitDone;
  }
  const auto changes = state_expectation(tool, *known, *expected, options.change);
  if (!changes) return tool.fail(changes.failure());
  std::string text = words_for(*expected);
  if (!*changes) text.insert(0, "nothing to do: ");
  if (*changes && options.change.dry_run) text.insert(0, "would state that ");
  print_expectation(tool, *expected, *changes && !options.change.dry_run, text);
  return kExitDone;
}

}  // namespace ndb::cli
