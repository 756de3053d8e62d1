#include "steady_reader.h"

namespace ndb::simtest {

Time SteadyReader::act(Time now, client::ClientMachine& m) {
  if (!m.catalog() || !m.catalog()->table(all_.run.table.id())) return now + 10 * kMillisecond;
  if (all_.run.quiet) {
    if (scan_ != client::kNoScan) m.scans().close(scan_);
    scan_ = client::kNoScan;
    return kNever;
  }
  if (written_ < kRows) {
    if (!writing_) write(m);
    return now + 20 * kMillisecond;
  }
  read(m);
  return now + static_cast<Time>(prng_.below(prng_.chance(0.2) ? 1000 : 60)) * kMillisecond;
}

void SteadyReader::write(client::ClientMachine& m) {
  const client::Handle h = m.open(0);
  if (h == client::kNoHandle) return;
  const std::uint64_t last = std::min(kRows, written_ + 10);
  if (all_.noting) all_.notes.emplace_back().from = m.epoch();
  note_ = all_.notes.size();
  for (std::uint64_t i = written_; i < last; i++) {
    all_.may_be[kFirst + i].insert({kAbsent, 1});
    all_.run.table.put(m, h, wire::Op::write, kFirst + i, 1, "steady");
    if (all_.noting) all_.notes.back().writes.emplace_back(kFirst + i, 1);
  }
  writing_ = true;
  m.send(h, static_cast<std::uint8_t>(wire::kCommit | (all_.durable ? wire::kDurable : 0)));
}

void SteadyReader::answered(Time, const client::RequestResult& r, client::ClientMachine& m) {
  if (r.state == wire::TxnState::committed) {
    for (std::uint64_t end = std::min(kRows, written_ + 10); written_ < end; written_++)
      all_.may_be[kFirst + written_] = {1};
  }
  if (all_.noting && r.state != wire::TxnState::unknown) {
    Rows::Note& n = all_.notes[note_ - 1];
    n.outcome = r.state == wire::TxnState::committed ? Rows::Outcome::committed : Rows::Outcome::aborted;
    n.upto = m.epoch();
  }
  m.release(r.handle);
  writing_ = false;
}

void SteadyReader::lost() {
  writing_ = false;
  scan_ = client::kNoScan;
}

void SteadyReader::read(client::ClientMachine& m) {
  if (scan_ == client::kNoScan) {
    seen_.clear();
    client::ScanOptions o;
    o.batch_rows = static_cast<std::uint16_t>(1 + prng_.below(40));
    o.parallel = static_cast<std::uint32_t>(1 + prng_.below(4));
    if (scans_ % 2 == 0) o.columns = {0};
    scan_ = m.scans().open(all_.run.table.id(), o);
    if (scan_ == client::kNoScan) return;
  }
  Bytes bytes;
  std::uint32_t count = 0;
  if (m.scans().batch(scan_, &bytes, &count)) {
    Reader r(bytes);
    for (std::uint32_t i = 0; i < count; i++) {
      const std::uint64_t id = all_.run.table.id_of(r.bytes32());
      if (!seen_.insert(id).second) all_.run.world.fail("a slow scan gave row " + std::to_string(id) + " twice");
    }
    m.scans().drop(scan_);
    return;
  }
  if (m.scans().state(scan_) == client::ScanState::running) return;
  if (m.scans().state(scan_) == client::ScanState::finished) judge();
  m.scans().close(scan_);
  scan_ = client::kNoScan;
}

void SteadyReader::judge() {
  scans_++;
  for (std::uint64_t id = kFirst; id < kFirst + kRows; id++) {
    if (seen_.count(id) == 0) return all_.run.world.fail("a slow scan has missed row " + std::to_string(id));
  }
}

}  // namespace ndb::simtest
