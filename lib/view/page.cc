#include "view/page.h"

#include <algorithm>

#include "base/text.h"
#include "view/html.h"
#include "view/json_records.h"
#include "view/json_value.h"
#include "view/load_charts.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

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
  read_json((*v)["nodes"], r.nodes);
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
  Html page(fmt::format("Reorganisation {} of {}", r.job.id, r.job.what()), false);
  for (const std::string& line : job_summary(r)) page.add("p", line);
  if (!r.nodes.empty()) page.add("h2", "DataMemory, as planned").picture(forecast_svg(r.nodes));
  std::vector<Band> bands;
  for (const LoadSample& s : r.samples) {
    if (bands.empty() || bands.back().name != s.phase) bands.push_back({s.phase, s.at_s, s.at_s});
    if (bands.size() > 1) bands[bands.size() - 2].end_s = bands.back().begin_s;
    bands.back().end_s = s.at_s;
  }
  if (bands.size() > 24) bands.clear();  // many lots: the phases are too short to be told apart
  if (r.samples.size() > 2) {
    const LoadCharts load(r.samples);
    page.add("h2", "Its course").charts(charts_svg(load.times, {load.moved, load.requests, load.waits}, bands));
  }
  std::vector<Html::Row> phases;
  for (const auto& [name, seconds] : r.phases) {
    if (name != "none")
      phases.push_back(
          {{name, seconds < 1 ? show_us(static_cast<std::uint64_t>(seconds * 1e6)) : show_seconds(seconds)}});
  }
  page.add("h2", "Time in each phase").table({"Phase", "#Time"}, phases);
  return page.take();
}

}  // namespace ndb::view
