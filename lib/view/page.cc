#include "view/page.h"

#include <algorithm>

#include "base/text.h"
#include "view/chart.h"
#include "view/json_value.h"
#include "view/numbers.h"
#include "view/svg.h"

namespace ndb::view {

namespace {

constexpr std::string_view kPageStyle =
    R"(body{max-width:56rem;margin:2.5rem auto;padding:0 1.5rem;font:15px/1.5 system-ui,sans-serif;color:var(--ink);
background:var(--paper)}
h1{font-size:1.4rem;font-weight:600;margin:0}h2{font-size:1rem;font-weight:600;margin:2.5rem 0 .5rem}
p{margin:.35rem 0;max-width:44rem}.soft{color:var(--soft)}.warning{color:var(--second)}
.critical{color:var(--bad);font-weight:600}
table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}table.small{width:auto;min-width:16rem}
th,td{text-align:left;padding:.35rem 1rem .35rem 0;border-bottom:1px solid var(--line)}
th{font-weight:400;color:var(--soft);vertical-align:bottom}.n{text-align:right;white-space:nowrap}
th.n{white-space:normal}.wide{overflow-x:auto}svg{max-width:100%;height:auto}a{color:var(--accent)}
)";

class Page {
 public:
  Page(std::string_view title, bool renews) {
    out_ = "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n";
    out_ += "<meta name=\"viewport\" content=\"width=device-width\">\n";
    if (renews) out_ += "<meta http-equiv=\"refresh\" content=\"5\">\n";
    out_.append("<title>").append(escape_markup(title)).append("</title>\n<style>").append(picture_style());
    out_.append(kPageStyle).append("</style>\n");
    add("h1", title);
  }
  Page& add(std::string_view element, std::string_view words, std::string_view of_class = {}) {
    out_.append("<").append(element);
    if (!of_class.empty()) out_.append(" class=\"").append(of_class).append("\"");
    out_.append(">").append(escape_markup(words)).append("</").append(element).append(">\n");
    return *this;
  }
  Page& picture(std::string_view svg) {
    out_.append("<div class=\"wide\">\n").append(svg).append("</div>\n");
    return *this;
  }
  // Names that begin with '#' head columns of numbers.
  Page& table(const std::vector<std::string_view>& names, const std::vector<std::vector<std::string>>& rows) {
    out_ +=
        names.size() > 2 ? "<div class=\"wide\"><table>\n<tr>" : "<div class=\"wide\"><table class=\"small\">\n<tr>";
    for (std::string_view n : names) cell("th", n.substr(n.starts_with('#') ? 1 : 0), n.starts_with('#'));
    for (const auto& row : rows) {
      out_ += "\n<tr>";
      for (std::size_t i = 0; i < row.size(); i++) cell("td", row[i], names[i].starts_with('#'));
    }
    out_ += "\n</table></div>\n";
    return *this;
  }
  std::string take() { return std::move(out_); }

 private:
  void cell(std::string_view element, std::string_view words, bool number) {
    out_.append("<").append(element).append(number ? " class=\"n\">" : ">").append(escape_markup(words));
  }
  std::string out_;
};

std::string count(const std::optional<std::uint64_t>& n) { return n ? show_count(*n) : ""; }
std::string latency(const std::optional<std::uint64_t>& us) { return us && *us != 0 ? show_us(*us) : ""; }

std::vector<std::vector<std::string>> node_rows(const ClusterStatus& s) {
  std::vector<std::vector<std::string>> rows;
  for (const NodeStatus& n : s.nodes) {
    if (!n.data()) continue;
    std::string memory;
    if (n.memory_used && n.memory_total && *n.memory_total != 0)
      memory = fmt::format("{} %", *n.memory_used * 100 / *n.memory_total);
    std::string state = n.state == "in_sync" ? "serves" : n.state == "not_started" ? "waits" : n.state;
    if (!n.doing.empty()) state += ", " + n.doing;
    rows.push_back({std::to_string(n.id), n.host, n.group ? std::to_string(*n.group) : "", state, count(n.rows), memory,
                    count(n.reads_per_s), count(n.writes_per_s), latency(n.read_p99_us),
                    latency(n.transaction_p99_us)});
  }
  return rows;
}

struct Curves {
  std::vector<double> times, reads, writes, read_p99, transaction_p99, moved_per_s;
  explicit Curves(const std::vector<LoadSample>& samples) {
    const LoadSample* last = nullptr;
    for (const LoadSample& s : samples) {
      times.push_back(s.at_s);
      reads.push_back(static_cast<double>(s.reads_per_s));
      writes.push_back(static_cast<double>(s.writes_per_s));
      read_p99.push_back(static_cast<double>(s.read_p99_us));
      transaction_p99.push_back(static_cast<double>(s.transaction_p99_us));
      const double passed = last == nullptr ? 0 : s.at_s - last->at_s;
      const bool more = passed > 0 && s.rows_moved > last->rows_moved;
      moved_per_s.push_back(more ? static_cast<double>(s.rows_moved - last->rows_moved) / passed : 0);
      last = &s;
    }
  }
  Chart requests() const {
    return {
        "Rows read and written by clients, a second", Chart::Unit::per_second, {{"read", reads}, {"written", writes}}};
  }
  Chart waits() const {
    return {"Service time, 99th percentile",
            Chart::Unit::microseconds,
            {{"reads", read_p99}, {"transactions", transaction_p99}}};
  }
};

std::uint64_t highest(const std::vector<LoadSample>& samples, std::uint64_t LoadSample::*member) {
  std::uint64_t n = 0;
  for (const LoadSample& s : samples) n = std::max(n, s.*member);
  return n;
}

LoadSample read_sample(const JsonValue& v, const std::vector<std::string>& phases) {
  // [ms, reads/s, writes/s, p99 of reads, p99 of transactions, rows moved, phase]
  const auto number = [&](std::size_t i) { return i < v.items.size() ? v.items[i].number() : 0; };
  LoadSample s;
  s.at_s = static_cast<double>(number(0)) / 1000;
  s.reads_per_s = number(1);
  s.writes_per_s = number(2);
  s.read_p99_us = number(3);
  s.transaction_p99_us = number(4);
  s.rows_moved = number(5);
  if (number(6) < phases.size()) s.phase = phases[number(6)];
  return s;
}

}  // namespace

std::string status_page(const StatusPage& p) {
  const ClusterStatus& s = p.status;
  Page page(s.name.empty() ? "Cluster" : s.name, true);
  const std::vector<Finding> found = findings(s, p.jobs);
  std::uint64_t rows = 0;
  for (const NodeStatus& n : s.nodes) rows += n.rows.value_or(0);
  if (found.empty() || found[0].severity == Severity::info)
    page.add("p", "All is well: every row can be read, and every node is there.");
  for (const Finding& f : found) {
    const std::string_view colour = f.severity == Severity::info ? "" : name_of(f.severity);
    page.add("p", f.sentence + (f.advice.empty() ? "" : "; " + f.advice), colour);
  }
  page.add("p",
           fmt::format("{} rows, configuration {}, answered by node {}", show_count(rows), s.generation, s.answering),
           "soft");
  page.add("h2", "Data nodes");
  page.table({"#Node", "Host", "#Group", "State", "#Rows", "#Memory", "#Reads/s", "#Writes/s", "#p99 of reads",
              "#p99 of transactions"},
             node_rows(s));
  if (p.samples.size() > 2) {
    const Curves curves(p.samples);
    page.add("h2", "Clients").picture(charts_svg(curves.times, {curves.requests(), curves.waits()}, {}, true));
  }
  if (!p.map.rows.empty()) page.add("h2", "Where the rows are").picture(map_svg(p.map, false));
  return page.take();
}

Result<JobRecord> parse_job_record(std::string_view json) {
  auto v = JsonValue::parse(json);
  if (!v) return v.failure();
  JobRecord r;
  r.job = read_job(v->operator[]("job"));
  r.seconds = static_cast<double>((*v)["ms"].number()) / 1000;
  std::vector<std::string> names;
  for (const JsonValue& phase : (*v)["phases"].items) {
    names.push_back(phase["name"].text);
    r.phases.emplace_back(phase["name"].text, static_cast<double>(phase["ms"].number()) / 1000);
  }
  r.before = read_sample((*v)["before"], names);
  for (const JsonValue& s : (*v)["samples"].items) r.samples.push_back(read_sample(s, names));
  return r;
}

std::vector<std::string> job_summary(const JobRecord& r) {
  const Job& j = r.job;
  const std::string rows = show_count(j.rows_moved) + " rows";
  std::vector<std::string> lines;
  if (j.running())
    lines.push_back("It has been running for " + show_seconds(r.seconds) + " and has moved " + rows + ".");
  else if (j.state == "done")
    lines.push_back("It moved " + rows + " in " + show_seconds(r.seconds) + ".");
  else
    lines.push_back("It was rolled back after " + show_seconds(r.seconds) +
                    (j.detail.empty() ? "." : ": " + j.detail + "."));
  const std::uint64_t reads = highest(r.samples, &LoadSample::read_p99_us);
  const std::uint64_t transactions = highest(r.samples, &LoadSample::transaction_p99_us);
  if (reads == 0 && transactions == 0) {
    lines.push_back("No client was active.");
    return lines;
  }
  const auto sentence = [&](const char* what, std::uint64_t during, std::uint64_t before) {
    if (during == 0) return;
    std::string s = std::string("99 % of the ") + what + " took at most " + show_us(during) + " in its worst moment";
    if (before != 0) s += ", and " + show_us(before) + " before it began";
    lines.push_back(s + ".");
  };
  sentence("reads", reads, r.before.read_p99_us);
  sentence("transactions", transactions, r.before.transaction_p99_us);
  return lines;
}

std::string job_page(const JobRecord& r) {
  Page page(fmt::format("Reorganisation {} of {}", r.job.id, r.job.what()), false);
  for (const std::string& line : job_summary(r)) page.add("p", line);
  std::vector<Band> bands;
  for (const LoadSample& s : r.samples) {
    if (bands.empty() || bands.back().name != s.phase) bands.push_back({s.phase, s.at_s, s.at_s});
    if (bands.size() > 1) bands[bands.size() - 2].end_s = bands.back().begin_s;
    bands.back().end_s = s.at_s;
  }
  if (bands.size() > 24) bands.clear();  // many lots: the phases are too short to be told apart
  if (r.samples.size() > 2) {
    const Curves curves(r.samples);
    const Chart moved{"Rows moved, a second", Chart::Unit::per_second, {{"moved", curves.moved_per_s}}};
    page.add("h2", "Its course").picture(charts_svg(curves.times, {moved, curves.requests(), curves.waits()}, bands));
  }
  std::vector<std::vector<std::string>> phases;
  for (const auto& [name, seconds] : r.phases) {
    if (name != "none")
      phases.push_back(
          {name, seconds < 1 ? show_us(static_cast<std::uint64_t>(seconds * 1e6)) : show_seconds(seconds)});
  }
  page.add("h2", "Time in each phase").table({"Phase", "#Time"}, phases);
  return page.take();
}

}  // namespace ndb::view
