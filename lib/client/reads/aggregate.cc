#include "client/reads/aggregate.h"

#include "base/text.h"
#include "store/groups.h"
#include "store/text.h"

namespace ndb::client {

Result<Aggregates> Aggregates::compute(const Table& t, const AggregateOptions& options,
                                       const std::function<Result<Scan>(const ScanOptions&)>& start) {
  store::Aggregation aggregation{options.group_by, options.aggregates, options.expressions};
  if (Failure f = aggregation.check(t.shape())) return f;
  Aggregates result;
  result.table_ = t;
  result.groups_ = std::make_shared<store::Groups>(t.shape(), std::move(aggregation), options.bytes_max);
  ScanOptions o{.filter = options.filter, .range = options.range};
  o.groups = result.groups_;
  o.parallel = limits::kClientAggregateParallel;
  auto scan = start(o);
  if (!scan) return scan.failure();
  Bytes image;
  for (auto more = scan->next(&image); !more || *more; more = scan->next(&image)) {
    if (!more) return more.failure();
    if (options.interrupted && options.interrupted()) return Failure{Error::cancelled, "interrupted"};
  }
  for (const Bytes& row : options.more_rows) result.groups_->add({&row, 1});
  if (result.groups_->is_undecided()) return Error::value_out_of_range;
  result.groups_->finish();
  return result;
}

Result<Aggregates> aggregate(Cluster& cluster, const Table& t, const AggregateOptions& options) {
  const auto start = [&](const ScanOptions& o) { return cluster.scan(t, o); };
  return Aggregates::compute(t, options, start);
}

Result<Aggregates> aggregate(Snapshot& snapshot, const Table& t, const AggregateOptions& options) {
  const auto start = [&](const ScanOptions& o) { return snapshot.scan(t, o); };
  return Aggregates::compute(t, options, start);
}

std::size_t Aggregates::size() const { return groups_->size(); }
Value Aggregates::key(std::size_t group, std::size_t place) const { return groups_->key(group, place); }
std::uint64_t Aggregates::count(std::size_t group, std::size_t n) const { return groups_->aggregate(n).count(group); }
bool Aggregates::has_other_spellings() const { return groups_->has_other_spellings(); }

store::ExactSum Aggregates::sum(std::size_t group, std::size_t n) const {
  return groups_->aggregate(n).exact_sum(group);
}

Value Aggregates::extreme(std::size_t group, std::size_t n, std::string* scratch) const {
  return count(group, n) == 0 ? Value::null() : groups_->aggregate(n).extreme(group, scratch);
}

std::optional<std::string> Aggregates::text(std::size_t group, std::size_t n) const {
  constexpr unsigned kAverageDigits = 4;
  const Function function = groups_->aggregation().aggregates[n].function;
  const std::uint64_t values = count(group, n);
  if (function == Function::count_rows || function == Function::count) return std::to_string(values);
  if (values == 0) return {};
  const meta::Column& c = groups_->argument(n);
  if (function == Function::min || function == Function::max) {
    std::string scratch, printed;
    store::value_to_text(c, extreme(group, n, &scratch), &printed);
    return printed;
  }
  const store::Accumulator& a = groups_->aggregate(n);
  if (a.sums_reals())
    return fmt::format("{}", a.real_sum(group) / (function == Function::avg ? static_cast<double>(values) : 1));
  const unsigned scale = c.type == meta::Type::decimal ? c.scale : 0;
  if (function == Function::sum) return sum(group, n).text(scale);
  return sum(group, n).divided(values, kAverageDigits).text(scale + kAverageDigits);
}

}  // namespace ndb::client
