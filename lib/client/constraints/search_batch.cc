#include "client/constraints/search_batch.h"

#include "base/check.h"
#include "base/probe.h"
#include "store/filter.h"
#include "wire/lookup.h"

namespace ndb::client {
namespace {

bool can_share(const WritePlan::Search& a, const WritePlan::Search& b) {
  return !a.alone && !b.alone && a.table == b.table && a.index == b.index && a.columns == b.columns &&
         a.scans.size() == b.scans.size();
}

}  // namespace

SearchBatch::SearchBatch(WritePlan& plan, Scans& scans, Calls& calls) : plan_(plan), scans_(scans) {
  NDB_CHECK(!plan.open_searches().empty());
  const auto& open = plan.open_searches();
  const auto last = open.begin() + std::min<std::ptrdiff_t>(std::ssize(open), wire::kLookupKeysMax);
  const auto first = std::ranges::max_element(open.begin(), last, {}, [](const auto* s) { return s->scans.size(); });
  WritePlan::Search& leader = *searches_.emplace_back(*first);
  options_ = leader.scans.back();
  const bool looks_up = options_.range.has_value();
  for (auto other = first + 1; other != last; ++other) {
    if (!can_share(leader, **other)) continue;
    if (const std::string& filter = (*other)->scans.back().filter; !looks_up) {
      const std::size_t items = 2 * leader.columns * (searches_.size() + 1);
      if (items > limits::kFilterItemsMax || options_.filter.size() + filter.size() >= limits::kFilterBytesMax) break;
      options_.filter.append(filter).push_back(store::kOr);
      if (options_.bucket) options_.parallel = UINT32_MAX;
      options_.bucket.reset();
    }
    searches_.push_back(*other);
  }
  if (searches_.size() > 1) NDB_PROBE("client.searches_together");
  if (!looks_up || searches_.size() == 1) {
    calls.context().counts.scan_waits++;
    return;
  }
  for (const WritePlan::Search* s : searches_) keys_.push_back(s->scans.back().range.value_or(RangeOptions()).first);
  const store::RowShape& shape = plan.shape_of(leader);
  lookups_ = std::make_unique<LookupRound>(calls, shape, store::SortOrder(*leader.index, shape),
                                           LookupRound::Request{leader.table, keys_});
}

std::optional<Error> SearchBatch::advance() { return lookups_ != nullptr ? advance_lookups() : advance_scan(); }

std::optional<Error> SearchBatch::advance_lookups() {
  lookups_->take_answers();
  if (lookups_->waits()) return std::nullopt;
  auto search = searches_.begin();
  for (const LookupRound::Rows& rows : std::move(*lookups_).found()) {
    WritePlan::Search& s = **search++;
    s.alone = true;
    if (!rows) continue;
    plan_.take_found(s, *rows);
    s.scans.pop_back();
  }
  return Error::ok;
}

std::optional<Error> SearchBatch::advance_scan() {
  if (scan_ == kNoScan) scan_ = scans_.open(searches_.front()->table, options_);
  if (scan_ == kNoScan) return std::nullopt;
  Bytes rows;
  for (std::uint32_t count = 0; scans_.batch(scan_, &rows, &count); scans_.drop(scan_)) distribute(rows);
  if (scans_.state(scan_) == ScanState::running) return std::nullopt;
  const Error error = scans_.state(scan_) == ScanState::failed ? scans_.error(scan_) : Error::ok;
  scans_.close(scan_);
  for (WritePlan::Search* s : searches_) s->scans.pop_back();
  return error;
}

void SearchBatch::distribute(Bytes rows) {
  if (searches_.size() == 1) return plan_.take_found(*searches_.front(), rows);
  for (WritePlan::Search* s : searches_) {
    const Result<store::Filter> filter = store::Filter::parse(s->scans.back().filter, plan_.shape_of(*s));
    Writer own;
    for (Reader r(rows); r.left() > 0;) {
      if (const Bytes image = r.bytes32(); filter->matches(image)) own.bytes32(image);
    }
    plan_.take_found(*s, own.view());
  }
}

}  // namespace ndb::client
