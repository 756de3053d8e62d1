#include "report.h"

#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>

#include "cli/exit.h"
#include "cli/output.h"
#include "line_diff.h"

namespace ndb::compare {

namespace {

constexpr std::chrono::milliseconds kProgressOnTerminal{200};
constexpr std::chrono::milliseconds kProgressInLog{10'000};

// An open object with the members that every finding has.
text::Json finding_about(const ObjectName& name, std::string_view finding) {
  text::Json object;
  object.object().member("finding", finding).member("kind", name.kind);
  object.member("database", name.database).member("name", name.own);
  return object;
}

std::string verdict_on(const Both<std::int64_t>& copies) {
  if (copies == Both<std::int64_t>{1, 0}) return "only on the source";
  if (copies == Both<std::int64_t>{0, 1}) return "only on the target";
  if (copies == Both<std::int64_t>{1, 1}) return "differs";
  return fmt::format("{} on the source, {} on the target", copies[kSource], copies[kTarget]);
}

// Connector/C ignores SIGPIPE, but a reader that has left should end this program like any other in a pipeline.
void print_or_end(std::string_view line) {
  cli::print_line(line);
  if (!cli::output_failed()) return;
  if (errno == EPIPE) {
    std::signal(SIGPIPE, SIG_DFL);
    std::raise(SIGPIPE);
  }
  throw std::runtime_error("cannot write to standard output");
}

}  // namespace

Report::Report(const Options& options)
    : options_(options), has_progress_line_(!options.is_quiet && ::isatty(STDERR_FILENO) != 0) {}

void Report::warn(std::string_view text) {
  clear_progress();
  cli::print_note(kTool, printable(text));
}

void Report::note(std::string_view text) {
  if (!options_.is_quiet) warn(text);
}

void Report::begin_object(const ObjectName& name, std::size_t number, std::size_t count) {
  place_ = fmt::format("{} of {}: {}", number, count, name.text());
  show_progress(place_);
}

void Report::show_rows_read(std::int64_t rows, std::int64_t estimated_rows) {
  show_progress(fmt::format("{}, {} rows of about {}", place_, rows, estimated_rows));
}

void Report::only_on(const ObjectName& name, Side side) {
  print_difference(name, finding_about(name, "missing").member("only_on", name_of(side)),
                   fmt::format("only on the {}", name_of(side)));
}

void Report::definitions(const ObjectName& name, const Both<Lines>& lines) {
  text::Json object = finding_about(name, "definition");
  for (const Side side : kSides) {
    object.name(name_of(side)).array();
    for (const std::string& line : lines[side]) object.value(as_utf8(line));
    object.end_array();
  }
  print_difference(name, object, "the definitions differ", changed_lines(lines[kSource], lines[kTarget]));
}

void Report::values(const ObjectName& name, const Both<WideInteger>& next) {
  text::Json object = finding_about(name, "value");
  for (const Side side : kSides) object.name(name_of(side)).raw(fmt::format("{}", next[side]));
  print_difference(name, object,
                   fmt::format("continues at {} on the source, and at {} on the target", next[kSource], next[kTarget]));
}

void Report::rows(const ObjectName& name, const Both<std::int64_t>& counts) {
  print_difference(
      name, finding_about(name, "rows").member("source", counts[kSource]).member("target", counts[kTarget]),
      fmt::format("the rows differ; the source has {}, and the target {}", counts[kSource], counts[kTarget]));
}

void Report::row(const ObjectName& name, const RowDifference& difference) {
  text::Json object = finding_about(name, "row");
  Lines parts;
  object.name("key").object();
  for (const auto& [column, value] : difference.key) {
    object.member(column, as_utf8(value));
    parts.push_back(fmt::format("{}={}", column, value));
  }
  object.end_object().member("source", difference.copies[kSource]).member("target", difference.copies[kTarget]);
  print_difference(name, object, fmt::format("row {}: {}", fmt::join(parts, ", "), verdict_on(difference.copies)));
}

void Report::more_rows(const ObjectName& name) {
  text::Json object = finding_about(name, "more");
  print_difference(name, object, "further rows differ; see --keys");
}

void Report::cannot_tell(const ObjectName& name, const std::string& reason) {
  undecided_count_++;
  print_finding(name, finding_about(name, "undecided").member("reason", reason), "cannot be compared: " + reason);
}

void Report::summarize() {
  std::int64_t row_count = 0;
  for (const auto& [name, count] : table_rows_) row_count += count;
  std::string verdict = has_differences() ? fmt::format("{} differ", differing_.size()) : "no difference";
  if (has_undecided()) verdict += fmt::format(", and {} cannot be compared", undecided_count_);
  note(fmt::format("{} tables with {} rows, and {} other objects: {}", table_rows_.size(), row_count,
                   other_objects_.size(), verdict));
}

void Report::print_difference(const ObjectName& name, text::Json& object, const std::string& sentence,
                              const Lines& more) {
  differing_.insert(name);
  print_finding(name, object, sentence, more);
}

void Report::print_finding(const ObjectName& name, text::Json& object, const std::string& sentence, const Lines& more) {
  clear_progress();
  if (options_.is_json) return print_or_end(object.end_object().text());
  print_or_end(printable(fmt::format("{}: {}", name.text(), sentence)));
  for (const std::string& line : more) print_or_end(printable(line));
}

void Report::show_progress(const std::string& text) {
  const auto now = std::chrono::steady_clock::now();
  if (now < progress_at_ + (has_progress_line_ ? kProgressOnTerminal : kProgressInLog)) return;
  progress_at_ = now;
  if (!has_progress_line_) return note(text);
  clear_progress();
  std::fputs(fmt::format("{:.79}", printable(text)).c_str(), stderr);
}

void Report::clear_progress() const {
  if (has_progress_line_) std::fputs("\r\x1b[K", stderr);
}

}  // namespace ndb::compare
