#include "handler/aggregate.h"

#include "meta/features.h"
#include "store/filter.h"

namespace ndb::handler {

namespace {

// The committed rows that the transaction's own ones replace.
Result<std::vector<std::string>> replaced_rows(Transaction& x, const client::Table& table, const OwnRows& own) {
  auto images = x.read_view().committed().read_keys(table, own.primary_keys());
  if (images) std::erase(*images, "");
  return images;
}

std::string filter_for_other_keys(const client::Table& table, Bytes image) {
  store::FilterWriter filter;
  const std::vector<std::uint16_t>& key = table.definition().primary_key;
  for (const std::uint16_t column : key) {
    filter.compare(column, store::Compare::ne, table.shape().get(image, column));
    if (column != key.front()) filter.op_or();
  }
  return std::string(filter.view());
}

// Lets the data nodes leave the replaced rows out, and adds the own ones. False: no filter can say that.
bool put_own_rows_in_place(Transaction& x, const client::Table& table, const OwnRows& own,
                           client::AggregateOptions* options) {
  const auto condition = store::Filter::parse(options->filter, table.shape());
  const auto replaced = replaced_rows(x, table, own);
  if (!condition || !replaced) return false;
  for (const OwnRows::Row& row : own.all()) {
    if (!row || !condition->matches(*row)) continue;
    if (const Bytes image = *row; condition->is_undecided({&image, 1})) return false;
    options->more_rows.emplace_back(*row);
  }
  for (const std::string& image : *replaced) {
    if (!condition->matches(image)) continue;
    const bool is_first_term = options->filter.empty();
    options->filter += filter_for_other_keys(table, image);
    if (!is_first_term) options->filter += static_cast<char>(store::kAnd);
  }
  const auto narrowed = store::Filter::parse(options->filter, table.shape());
  return narrowed && std::ranges::none_of(*replaced, [&](Bytes image) { return narrowed->matches(image); });
}

}  // namespace

bool may_aggregate_with_own_rows(Transaction& x, const client::Table& table, double rows) {
  constexpr double kRowsForRoundTrip = 500, kRowsForOwnRow = 8;  // that a scan reads in the same time
  const OwnRows* own = x.writes().changed(table.id());
  if (own == nullptr) return may_aggregate(x, table);
  if (!x.reads_moments()) return false;
  if (rows < kRowsForRoundTrip + kRowsForOwnRow * static_cast<double>(own->all().size())) return false;
  return !table.shape().key_is_collated() || std::ranges::all_of(own->all(), &OwnRows::Row::has_value);
}

Result<std::uint64_t> count_visible_rows(Transaction& x, const client::Table& table) {
  Result<std::uint64_t> committed = x.read_view().committed().count(table);
  const OwnRows* own = x.writes().changed(table.id());
  if (!committed || own == nullptr) return committed;
  const auto replaced = replaced_rows(x, table, *own);
  if (!replaced) return replaced.failure();
  const auto written = static_cast<std::uint64_t>(std::ranges::count_if(own->all(), &OwnRows::Row::has_value));
  return *committed - replaced->size() + written;
}

bool may_aggregate(Transaction& x, const client::Table& table) { return x.writes().changed(table.id()) == nullptr; }

Result<std::optional<client::Aggregates>> try_aggregate(Transaction& x, const client::Table& table,
                                                        client::AggregateOptions options) {
  options.interrupted = x.interrupted;
  const OwnRows* own = x.writes().changed(table.id());
  if (own != nullptr && !put_own_rows_in_place(x, table, *own, &options)) return std::optional<client::Aggregates>();
  const auto start = [&](const client::ScanOptions& o) { return x.read_view().committed().scan(table, o); };
  auto groups = client::Aggregates::compute(table, options, start);
  const Error e = groups.error();
  if (e == Error::ok && !groups->has_other_spellings()) return std::optional(std::move(*groups));
  const bool rows_may_do = e == Error::ok || e == Error::too_many_groups || e == Error::no_such_table ||
                           e == Error::no_such_index || e == Error::scan_interrupted || e == Error::value_out_of_range;
  if (!rows_may_do) return groups.failure();
  return std::optional<client::Aggregates>();
}

}  // namespace ndb::handler
