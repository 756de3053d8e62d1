// The marks of a Transaction. A mark is a number of requests that were sent, and of operations that were collected.
#include <algorithm>

#include "base/check.h"
#include "client/cluster.h"
#include "client/core.h"
#include "wire/operation_list.h"

namespace ndb::client {

Result<Mark> Transaction::mark() {
  if (Failure f = await_or_end()) return f;
  // Postponed operations can go only with a request that follows all marks.
  if (!marks_.empty() && marks_.front().collected != 0 && marks_.front().requests < requests_ &&
      collected() > vouched_) {
    if (Failure f = execute()) return end_with(std::move(f));
  }
  marks_.push_back({++last_mark_, requests_, collected(), written_.size(), cascaded_.size()});
  return Mark{last_mark_};
}

std::vector<Transaction::Position>::iterator Transaction::find(Mark mark) {
  const auto at = std::ranges::lower_bound(marks_, mark.number, {}, &Position::number);
  return at != marks_.end() && at->number == mark.number ? at : marks_.end();
}

Failure Transaction::roll_back(Mark mark) {
  if (ahead_ != nullptr) (void)await();  // it follows all marks, so it is undone in any case
  if (over_) return {Error::txn_aborted, {}};
  const auto at = find(mark);
  if (at == marks_.end()) return {Error::no_such_mark, {}};
  if (handle_ != kNoHandle) {
    core_->with([&](ClientMachine& m) {
      m.take_back(handle_, at->collected);
      m.roll_back(handle_, at->requests);
    });
  }
  if (at->written < written_.size()) rollbacks_++;
  written_.truncate(at->written);
  if (view_ != nullptr) {
    for (auto& [table, keys] : view_->written) keys.truncate(at->written);
  }
  adopted_.clear();
  cascaded_.resize(at->cascaded);
  marks_.erase(at + 1, marks_.end());
  vouched_ = std::min(vouched_, marks_.back().collected);
  if (!marks_.back().joined.empty()) collect_vouched(marks_.back().joined);
  return {};
}

Failure Transaction::release(Mark mark) {
  if (over_) return {Error::txn_aborted, {}};
  const auto at = find(mark);
  if (at == marks_.end()) return {Error::no_such_mark, {}};
  marks_.erase(at, marks_.end());
  return {};
}

std::vector<DerivedRow> Transaction::take_cascaded() {
  for (auto at = marks_.rbegin(); at != marks_.rend() && at->cascaded != 0; ++at) at->cascaded = 0;
  return std::exchange(cascaded_, {});
}

// REQUIRES: all marks follow exactly the operations that the owner has vouched for.
Failure Transaction::send_joined(const std::function<void(Error, Bytes)>& each) {
  NDB_CHECK(marks_.front().collected == vouched_);
  NDB_CHECK(marks_.back().collected == vouched_);
  std::string earlier;
  core_->with([&](ClientMachine& m) { earlier = wire::first_operations(m.collected(handle_), vouched_); });
  for (Position& p : marks_) {
    p.collected = 0;
    p.joined = earlier;
  }
  const std::size_t written = written_.size();
  Failure f = send(wire::kWithSteps, each, vouched_);
  if (f && open() && written_.size() == written) collect_vouched(earlier);
  return f;
}

// Their request has been undone, or has gone without them.
void Transaction::collect_vouched(Bytes operations) {
  collect_again(operations);
  vouch_for_collected();
  for (Position& p : marks_) {
    p.collected = vouched_;
    p.joined.clear();
  }
}

// A request is undone as a whole, so what was collected before a mark goes in a request of its own. If that fails, no
// roll_back() could restore the state that the owner has marked.
Failure Transaction::send_marked(const std::function<void(Error, Bytes)>& each) {
  if (vouched_ != 0 && marks_.front().collected == vouched_ && marks_.back().collected == vouched_)
    return send_joined(each);
  while (marks_.back().collected > 0) {
    const auto first = std::ranges::find_if(marks_, [](const Position& p) { return p.collected > 0; });
    const std::size_t before = first->collected;
    std::string rest;
    core_->with([&](ClientMachine& m) { rest = m.take_back(handle_, before); });
    if (Failure f = send(first == marks_.begin() ? 0 : wire::kWithSteps, each)) return end_with(std::move(f));
    for (Position& p : std::span(first, marks_.end()))
      p = {p.number, requests_, p.collected - before, written_.size(), cascaded_.size()};
    collect_again(rest);
  }
  return collected() == 0 ? Failure{} : send(wire::kWithSteps, each);
}

void Transaction::note_written(TableId table, Bytes key) {
  written_.u32(table);
  written_.bytes16(key);
}

}  // namespace ndb::client
