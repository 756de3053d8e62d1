#include "mgmt/monitor.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace ndb::mgmt {

namespace {

// 0 means that there were no requests. A read that is answered in the step in which it arrives has taken no measurable
// time, and still counts.
std::uint32_t p99_us(const Histogram& h) {
  if (h.total() == 0) return 0;
  return static_cast<std::uint32_t>(std::clamp<Time>(h.enough_for(0.99) / kMicrosecond, 1, UINT32_MAX));
}

}  // namespace

void Monitor::Latest::set(Time now, std::uint32_t p99_us) {
  if (p99_us == 0) return;
  p99_us_ = p99_us;
  at_ = now;
}

std::uint32_t Monitor::Latest::p99_us(Time now) const { return now - at_ <= 5 * kSecond ? p99_us_ : 0; }

Seen::Load Monitor::Node::load(Time now) const {
  const std::uint32_t plain = plain_reads.p99_us(now);
  return {lately.per_second(lately.reads), lately.per_second(lately.writes),
          plain != 0 ? plain : other_reads.p99_us(now), transactions.p99_us(now)};
}

void Monitor::on_statistics(Time now, NodeId id, Bytes body) {
  Reader r(body);
  wire::Statistics s;
  if (id == 0 || !decode(r, &s)) return;
  Node& n = nodes_[id];
  const wire::Statistics before = n.total;
  n.total = s;
  n.received = now;
  n.lately = {};
  if (s.incarnation != before.incarnation || s.sent_ns <= before.sent_ns) return;  // another process
  n.lately.seconds = static_cast<double>(s.sent_ns - before.sent_ns) / static_cast<double>(kSecond);
  n.lately.reads = s.reads - before.reads;
  n.lately.writes = s.writes - before.writes;
  n.lately.scanned = s.scanned - before.scanned;
  n.lately.read_time = s.read_time.since(before.read_time);
  n.lately.transaction_time = s.transaction_time.since(before.transaction_time);
  const std::uint32_t coordinated = p99_us(n.lately.transaction_time);
  n.plain_reads.set(now, p99_us(n.lately.read_time));
  n.transactions.set(now, coordinated);
  n.other_reads.set(now, p99_us(s.scan_time.since(before.scan_time)));
  // Only the node that coordinates a transaction times its requests.
  const std::uint32_t of_cluster = samples_.empty() ? 0 : samples_.back().transaction_p99_us;
  if (n.lately.reads != 0) n.other_reads.set(now, coordinated != 0 ? coordinated : of_cluster);
}

void Monitor::step(Time now, std::int64_t now_s, const meta::Catalog& catalog, const control::Driver& driver,
                   env::Outbox& out) {
  listening_since_ = listening_since(now);
  stepped_ = now;
  if (next_ == 0) {
    durable_at_ = listening_since_ = now;
    began_s_ = now_s;
  }
  if (catalog.version != version_) {
    version_ = catalog.version;
    follow_job(now, now_s, catalog);
    if (catalog.durable_epoch != durable_) durable_at_ = now;
    durable_ = catalog.durable_epoch;
  }
  follow_lot(catalog, driver);
  if (now >= next_) {
    const Time every = running_ != 0 ? limits::kStatisticsOfJobs : limits::kStatisticsEvery;
    next_ = now - now % every + every;
    sample(now, catalog);
  }
  out.wake_at(next_);
}

// The catalog counts the rows of a lot at its end. A server may see several phases in one step, so it tells lots apart
// by the tables before them.
void Monitor::follow_lot(const meta::Catalog& catalog, const control::Driver& driver) {
  const meta::Job* job = catalog.running_job();
  if (job == nullptr) return;
  const std::pair lot(job->id, job->moved);
  if (std::exchange(lot_, lot) != lot || job->phase < meta::Phase::copying) lot_rows_ = 0;
  if (job->phase == meta::Phase::copying) lot_rows_ = std::max(lot_rows_, driver.progress(catalog).rows_copied);
}

// Notices the beginning and end of jobs and phases.
void Monitor::follow_job(Time now, std::int64_t now_s, const meta::Catalog& catalog) {
  const meta::Job* job = catalog.running_job();
  const std::uint64_t id = job == nullptr ? 0 : job->id;
  const meta::Phase phase = job == nullptr ? meta::Phase::none : job->phase;
  if (id == running_ && phase == phase_) return;
  if (running_ != 0) jobs_[running_].spent[static_cast<std::size_t>(phase_)] += now - phase_since_;
  if (id != running_) {
    if (running_ != 0) jobs_[running_].ended = now;
    next_ = now;  // the sampling rate changes
  }
  if (id != 0 && id != running_) {
    JobRecord& record = jobs_[id];
    record.began = now;
    record.began_s = now_s;
    record.whole = job->started_s >= began_s_;
    record.every = limits::kStatisticsOfJobs;
    record.before = usual(now);
    while (jobs_.size() > limits::kJobRecordsKept) jobs_.erase(jobs_.begin());
  }
  running_ = id;
  phase_ = phase;
  phase_since_ = now;
}

// The medians of the last half minute, without moments in which no client was active.
Monitor::Sample Monitor::usual(Time now) const {
  std::vector<std::uint32_t> reads, transactions;
  for (const Sample& s : samples_) {
    if (s.at < now - 30 * kSecond) continue;
    if (s.read_p99_us != 0) reads.push_back(s.read_p99_us);
    if (s.transaction_p99_us != 0) transactions.push_back(s.transaction_p99_us);
  }
  const auto median = [](std::vector<std::uint32_t>& v) {
    if (v.empty()) return std::uint32_t{0};
    std::nth_element(v.begin(), v.begin() + static_cast<std::ptrdiff_t>(v.size() / 2), v.end());
    return v[v.size() / 2];
  };
  Sample s;
  s.at = now;
  s.read_p99_us = median(reads);
  s.transaction_p99_us = median(transactions);
  return s;
}

void Monitor::sample(Time now, const meta::Catalog& catalog) {
  std::erase_if(nodes_, [&](const auto& n) { return catalog.node(n.first) == nullptr; });
  Histogram reads, transactions;
  Sample s;
  s.at = now;
  for (const auto& [id, n] : nodes_) {
    if (now - n.received > 3 * limits::kStatisticsEvery) continue;  // it is gone
    s.reads_per_s += n.lately.per_second(n.lately.reads);
    s.writes_per_s += n.lately.per_second(n.lately.writes);
    reads += n.lately.read_time;
    transactions += n.lately.transaction_time;
  }
  s.read_p99_us = p99_us(reads);
  s.transaction_p99_us = p99_us(transactions);
  if (const meta::Job* job = catalog.running_job()) {
    s.phase = job->phase;
    s.rows_moved = job->rows_moved + lot_rows_;
    add(&jobs_[job->id], s);
  }
  if (!samples_.empty() && now - samples_.back().at < limits::kStatisticsEvery) return;
  samples_.push_back(s);
  if (samples_.size() > limits::kSamplesKept) samples_.pop_front();
}

// A long job keeps every second sample, then every fourth, ..
void Monitor::add(JobRecord* record, const Sample& s) {
  std::vector<Sample>& all = record->samples;
  if (!all.empty() && s.at - all.back().at < record->every) {
    all.back().read_p99_us = std::max(all.back().read_p99_us, s.read_p99_us);
    all.back().transaction_p99_us = std::max(all.back().transaction_p99_us, s.transaction_p99_us);
    return;
  }
  all.push_back(s);
  if (all.size() < limits::kJobSamplesKept) return;
  record->every *= 2;
  std::size_t kept = 0;
  for (std::size_t i = 0; i + 1 < all.size(); i += 2) {
    const Sample& other = all[i + 1];
    Sample one = all[i];
    one.read_p99_us = std::max(one.read_p99_us, other.read_p99_us);
    one.transaction_p99_us = std::max(one.transaction_p99_us, other.transaction_p99_us);
    all[kept++] = one;
  }
  all.resize(kept);
}

Progress Monitor::progress(const meta::Job& job, const control::Driver& driver, const meta::Catalog& catalog) const {
  Progress p;
  const control::Driver::Progress live = driver.progress(catalog);
  if (job.state != meta::JobState::running || live.job != job.id) return p;
  p.known = true;
  p.rows_moved = std::max(lot_ == std::pair(job.id, job.moved) ? lot_rows_ : 0, live.rows_copied);
  const JobRecord* record = this->job(job.id);
  if (record == nullptr || record->samples.empty()) return p;
  // Over the last five seconds, or from the beginning.
  const Sample& last = record->samples.back();
  const auto from = std::find_if(record->samples.begin(), record->samples.end(),
                                 [&](const Sample& s) { return s.at >= last.at - 5 * kSecond; });
  const double seconds = static_cast<double>(last.at - from->at) / static_cast<double>(kSecond);
  if (seconds == 0 || last.rows_moved <= from->rows_moved) return p;
  const double rate = static_cast<double>(last.rows_moved - from->rows_moved) / seconds;
  p.rows_per_s = static_cast<std::uint64_t>(rate);
  const std::uint64_t moved = job.rows_moved + p.rows_moved;
  if (job.rows_to_move > moved)
    p.seconds_left = static_cast<std::uint64_t>(std::ceil(static_cast<double>(job.rows_to_move - moved) / rate));
  return p;
}

}  // namespace ndb::mgmt
