#include "client/reads/lookup_round.h"

#include <algorithm>
#include <utility>

#include "wire/columns.h"
#include "wire/lookup.h"

namespace ndb::client {
namespace {

constexpr std::size_t kLookupRequestBytes = 64u << 10;  // of keys, about
constexpr std::size_t kLookupBytesMax = 64u << 20;      // of rows; the keys that follow stay unanswered

}  // namespace

LookupRound::LookupRound(Calls& calls, const store::RowShape& shape, const store::SortOrder& order, Request request)
    : calls_(calls), request_(std::move(request)), index_(order.id()) {
  if (!request_.columns.empty()) {
    column_bits_ = store::Projection::bits_of(request_.columns);
    if (projection_.emplace(shape, column_bits_).keeps_all()) projection_.reset();
  }
  const Context& context = calls.context();
  const TableId table = request_.table;
  moment_ = context.moment(request_.snapshot);
  const Routing& routing = moment_ != nullptr ? *moment_->routing : *context.routing;
  found_.resize(request_.keys.size());
  if (request_.snapshot != 0 && moment_ == nullptr) return;  // its proposal has failed
  if (!routing.knows(table) || !context.routing->knows(table) ||
      context.catalog->table(table)->purpose == meta::Purpose::retired)
    return;
  view_ = routing.view(table);
  shares_.resize(routing.fragments(table));
  for (std::uint32_t k = 0; k < request_.keys.size(); k++) {
    found_[k].emplace();
    if (const auto hash = order.home(request_.keys[k], request_.keys[k])) {
      shares_[routing.read_places(table)[meta::bucket_of(*hash)]].keys.push_back(k);
    } else if (const std::optional<Buckets> home = k < request_.homes.size() ? request_.homes[k] : std::nullopt) {
      for (const FragmentId f : fragments_with(routing, table, *home)) shares_[f].keys.push_back(k);
    } else {
      for (const FragmentId f : routing.scanned(table)) shares_[f].keys.push_back(k);
    }
  }
  std::size_t asked = 0;
  for (const Share& share : shares_) asked += share.keys.size();
  const auto fragments = static_cast<FragmentId>(shares_.size());
  for (FragmentId f = 0; f < fragments; f++) {
    const bool is_in_moment = moment_ != nullptr && !shares_[f].keys.empty();
    shares_[f].route = is_in_moment ? moment_->route(*context.catalog, table, f, Moment::company_of(asked))
                                    : routing.fragment(table, f);
    shares_[f].route.fragment = f;
    ask(shares_[f]);
  }
}

bool LookupRound::waits() const {
  return std::ranges::any_of(shares_, [](const Share& s) { return s.call != 0; });
}
bool LookupRound::has_answer() const {
  return std::ranges::any_of(shares_, [&](const Share& s) { return s.call != 0 && calls_.answered(s.call); });
}

void LookupRound::take_answers() {
  for (Share& s : shares_) {
    if (s.call == 0 || !calls_.answered(s.call)) continue;
    const Result<std::string> answer = calls_.take(std::exchange(s.call, 0));
    if (!answer) calls_.context().refresh();
    if (!answer && moment_ != nullptr) moment_->uses_backups = false;
    const bool is_valid = answer && take(*answer, s);
    is_valid ? ask(s) : give_up(s);
  }
}

void LookupRound::cancel() const {
  for (const Share& s : shares_) calls_.cancel(s.call);
}

void LookupRound::give_up(Share& s) {
  for (; s.done < s.keys.size(); s.done++) found_[s.keys[s.done]].reset();
}

void LookupRound::ask(Share& s) {
  if (s.done == s.keys.size() || s.route.node == 0 || bytes_ > kLookupBytesMax) return give_up(s);
  const std::string& filter = request_.filter;
  wire::LookupRequest q{};
  q.table = request_.table;
  q.fragment = s.route.fragment;
  q.view = view_;
  q.index = index_;
  q.filter_bytes = static_cast<std::uint32_t>(filter.size());
  if (projection_) q.flags |= wire::kWithColumns;
  if (request_.snapshot != 0) q.flags |= wire::kLookupInSnapshot;
  Writer w;
  w.put(q);
  w.raw(filter);
  for (; s.done + q.keys < s.keys.size() && q.keys < wire::kLookupKeysMax && w.size() < kLookupRequestBytes; q.keys++)
    w.bytes16(request_.keys[s.keys[s.done + q.keys]]);
  w.patch(0, q);
  if (projection_) wire::put_columns(w, column_bits_);
  if (moment_ != nullptr) moment_->put_name(w);
  if (++s.asked > round_trips_) round_trips_++, calls_.context().counts.scan_waits++;
  s.call = calls_.start({s.route.node, s.route.worker, wire::Type::lookup, std::string(w.view()), kLookupPatience});
}

// False: the answer is malformed.
bool LookupRound::take(Bytes answer, Share& s) {
  for (Reader r(answer); r.left() > 0; s.done++) {
    const std::uint32_t bytes = r.u32();
    Bytes rows = bytes == wire::kTooManyRows ? Bytes() : r.raw(bytes);
    if (r.bad() || s.done == s.keys.size() || !unpack(&rows)) return false;
    Rows& found = found_[s.keys[s.done]];
    if (bytes == wire::kTooManyRows) {
      found.reset();
    } else if (found) {
      found->append(rows);
    }
    bytes_ += rows.size();
  }
  return !answer.empty();
}

bool LookupRound::unpack(Bytes* rows) {
  const bool packed = projection_ && !projection_->packs_images();
  unpacked_.clear();
  for (Reader r(*rows); r.left() > 0;) {
    const Bytes row = r.bytes32();
    if (r.bad() || (packed && !projection_->unpack(row, unpacked_))) return false;
  }
  if (packed) *rows = unpacked_.view();
  return true;
}

}  // namespace ndb::client
