// A client that fills a table with long rows, while there are no faults.
#pragma once
#include <span>

#include "cluster_run.h"

namespace ndb::simtest {

class BallastLoader : public sim::Actor {
 public:
  static constexpr std::uint64_t kRowBytes = 3800, kTogether = 2;

  // REQUIRES: a multiple of kTogether ids
  BallastLoader(const TestTable& table, std::vector<std::uint64_t> ids) : table_(table), ids_(std::move(ids)) {}
  bool done() const { return next_ == ids_.size(); }

  Time act(Time now, client::ClientMachine& m) override {
    if (busy_ || done()) return kNever;
    if (!m.catalog() || m.catalog()->table(table_.id()) == nullptr || now < retry_) return now + 10 * kMillisecond;
    const client::Handle h = m.open(0);
    for (const std::uint64_t id : std::span(ids_).subspan(next_, kTogether))
      table_.put(m, h, wire::Op::write, id, id, std::string(kRowBytes, 'b'));
    const bool is_last = next_ + kTogether == ids_.size();
    m.send(h, static_cast<std::uint8_t>(wire::kCommit | (is_last ? wire::kDurable : 0)));
    busy_ = true;
    return kNever;
  }
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::committed) {
      next_ += kTogether;
    } else {
      retry_ = now + 10 * kMillisecond;
    }
    m.release(r.handle);
    busy_ = false;
  }
  void lost() override { busy_ = false; }

 private:
  const TestTable& table_;
  const std::vector<std::uint64_t> ids_;
  std::size_t next_ = 0;
  Time retry_ = 0;
  bool busy_ = false;
};

}  // namespace ndb::simtest
