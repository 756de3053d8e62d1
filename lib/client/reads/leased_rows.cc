#include "client/reads/leased_rows.h"

#include "base/probe.h"

namespace ndb::client {
namespace {

constexpr Time kPauseAfterNoLease = 10 * wire::kRowLeaseTerm;  // a node has failed, or is in another view

}  // namespace

void LeasedRows::follow_view() {
  if (std::exchange(view_, context_.catalog->view) == context_.catalog->view) return;
  for (const Question& question : std::exchange(questions_, {})) calls_.cancel(question.call);
  leases_.clear();
}

// Nothing: no lease can cover the read.
std::optional<Route> LeasedRows::route_of(const Wanted& wanted) {
  const meta::Catalog& catalog = *context_.catalog;
  follow_view();
  const meta::Table* known = catalog.table(wanted.table.id);
  if (known == nullptr || known->rules_view != wanted.table.rules_view) return std::nullopt;
  if (wanted.moment != nullptr && wanted.moment->view() != view_) return std::nullopt;
  const Route route = context_.routing->row(known->id, wanted.hash);
  if (route.node == 0) return std::nullopt;
  return route;
}

LeasedRows::Found LeasedRows::find(Time now, const Wanted& wanted) {
  const std::optional<Route> route = route_of(wanted);
  if (!route) return {};
  Lease& lease = leases_[{wanted.table.id, route->fragment}];
  const std::optional<Time> last_read = std::exchange(lease.last_read, now);
  if (now >= lease.until) {
    const bool is_hot = last_read && now - *last_read < wire::kRowLeaseTerm;
    if (is_hot && now >= lease.next_question) ask(now, wanted.table.id, *route, lease);
    return {};
  }
  if (wanted.moment != nullptr && wanted.moment->epoch < lease.granted.since) return {};
  const std::optional<Bytes> image = cache_.find(lease.generation, wanted.key);
  if (image) {
    NDB_PROBE("client.reads_leased_row");
    context_.counts.leased_reads++;
  }
  return {image, lease.generation};
}

// The fragment has not changed from before the read until now.
void LeasedRows::keep(Time now, const Wanted& wanted, RowCache::Generation generation, Bytes image) {
  const std::optional<Route> route = route_of(wanted);
  const auto lease = route ? leases_.find({wanted.table.id, route->fragment}) : leases_.end();
  if (lease == leases_.end() || lease->second.generation != generation || now >= lease->second.until) return;
  cache_.put(generation, wanted.key, image);
}

void LeasedRows::ask(Time now, TableId table, const Route& route, Lease& lease) {
  Writer request;
  request.put(wire::RowLeaseRequest{view_, table, route.fragment});
  const CallId call = calls_.start({route.node, route.worker, wire::Type::row_lease, std::string(request.view())});
  questions_.push_back({call, {table, route.fragment}, now});
  lease.next_question = kNever;
}

void LeasedRows::take_answers() {
  std::erase_if(questions_, [&](const Question& question) {
    const bool is_answered = calls_.answered(question.call);
    if (is_answered) take_answer(question);
    return is_answered;
  });
}

void LeasedRows::take_answer(const Question& question) {
  const Result<std::string> answer = calls_.take(question.call);
  const bool is_valid = answer && answer->size() == sizeof(wire::RowLease);
  const auto granted = is_valid ? load<wire::RowLease>(answer->data()) : wire::RowLease{.pause = kPauseAfterNoLease};
  Lease& lease = leases_.at(question.fragment);
  lease.next_question = deadline_after(question.asked, granted.pause);
  if (granted.pause != 0) return;
  const bool has_changed = granted.sequence != lease.granted.sequence || granted.since != lease.granted.since;
  if (has_changed || lease.generation == 0) lease.generation = ++last_generation_;
  lease.granted = granted;
  lease.until = question.asked + wire::kRowLeaseTerm;
}

}  // namespace ndb::client
