#include "top_rows.h"

#include "expressions.h"
#include "pushdown.h"
#include "shortcuts.h"
#include "store/collator.h"

namespace ndb::mariadb {
namespace {

constexpr ha_rows kTopRowsMax = 4096, kTableRowsMin = 2000, kRowsForEachTop = 20;
constexpr std::size_t kSampleBytesMax = 16u << 20;

template <class T>
const T& nth_best(std::vector<T>& values, std::size_t n, bool descending) {
  const auto at = values.begin() + static_cast<std::ptrdiff_t>(descending ? values.size() - n : n - 1);
  std::nth_element(values.begin(), at, values.end());
  return *at;
}

}  // namespace

// The rows of the sample have to be among those of the scan, so both need one moment and the whole condition.
bool TopRows::applies() {
  const TABLE& form = binding_.form();
  const JOIN_TAB* tab = form.reginfo.join_tab;
  const Filesort* sort = tab != nullptr && tab->filesort_result == nullptr ? tab->filesort : nullptr;
  if (sort == nullptr || sort->limit == 0 || sort->limit > kTopRowsMax ||
      (tab->join->select_options & OPTION_FOUND_ROWS) != 0 ||
      form.file->stats.records < std::max(kTableRowsMin, sort->limit * kRowsForEachTop))
    return false;
  if (!allows(form.in_use, Shortcut::top_rows) || !x_.reads_moments() ||
      x_.writes().changed(binding_.table().id()) != nullptr)
    return false;
  if (sort->select != nullptr && sort->select->cond != nullptr) {
    PushedCondition pushed = filter_for(sort->select->cond, binding_);
    if (!pushed.whole) return false;
    filter_ = std::move(pushed.filter);
  }
  limit_ = sort->limit;
  descending_ = sort->order->direction == ORDER::ORDER_DESC;
  Item* term = *sort->order->item;
  const Binding::BoundField* field = binding_.field_of(term);
  if (field == nullptr || field->codec.form() == Form::date || field->codec.form() == Form::datetime) {
    expression_ = expression_for(term, binding_).value_or(Computed()).code;
    return !expression_.empty();
  }
  column_ = field->column;
  // MariaDB may sort a text by only some of its weights, and YEAR(2) by other numbers than it shows.
  const store::Collator* collator = binding_.table().shape().column(column_).collator;
  const bool is_text = store::is_variable(field->codec.column());
  return compares_alike(*field, true) && !is_long(field->codec.column().type) && field->codec.form() != Form::year &&
         (!is_text || (collator != nullptr && collator->one_weight_each())) &&
         field->field->field_length <= form.in_use->variables.max_sort_length;
}

// With this size, the second scan sends about as many rows.
Failure TopRows::draw_sample(client::ScanOptions scan) {
  const auto wanted = static_cast<std::size_t>(std::sqrt(limit_ * binding_.form().file->stats.records));
  scan.range.reset();
  scan.batch_rows = static_cast<std::uint16_t>(std::min<std::size_t>(wanted / 2 + 1, limits::kScanBatchRows));
  counters.scans++;
  auto drawn = handler::draw_sample(x_.read_view().committed().scan(binding_.table(), scan), wanted, kSampleBytesMax);
  sample_.clear();
  has_all_ = false;
  if (!drawn) return drawn.failure();
  sample_ = std::move(drawn->images);
  has_all_ = drawn->is_whole;
  return {};
}

std::string TopRows::bound_of_column() const {
  const store::RowShape& shape = binding_.table().shape();
  const store::SortOrder order({"", {{column_}}}, shape);
  std::vector<std::pair<std::string, Bytes>> keys;
  store::SortBuffer buffer;
  keys.reserve(sample_.size());
  for (const std::string& image : sample_) keys.emplace_back(order.beginning(image, 1, buffer), image);
  if (keys.size() < limit_) return {};
  const store::Value bound = shape.get(nth_best(keys, limit_, descending_).second, column_);
  if ((bound.is_null() && descending_) || binding_.field_at(column_)->codec.is_zero_timestamp(bound)) return {};
  store::FilterWriter filter;
  if (!descending_) filter.is_null(column_);
  if (!bound.is_null()) filter.compare(column_, descending_ ? store::Compare::ge : store::Compare::le, bound);
  return std::string((descending_ || bound.is_null() ? filter : filter.op_or()).view());
}

std::string TopRows::bound_of_expression() const {
  using namespace store::expression;
  using store::Operator;
  const std::string key = apply(Operator::if_null, {expression_, constant(INT64_MIN)});
  const Result<store::Expression> parsed = store::Expression::parse(key, binding_.table().shape());
  if (!parsed) return {};
  std::vector<std::int64_t> keys;
  for (const std::string& image : sample_) {
    if (const auto x = parsed->evaluate(image); x.state == store::Expression::Outcome::known) keys.push_back(x.value);
  }
  if (keys.size() < limit_) return {};
  const std::string bound = constant(nth_best(keys, limit_, descending_));
  const std::string is_worse = apply(Operator::less, {descending_ ? key : bound, descending_ ? bound : key});
  return is_worse.size() > store::Expression::kBytesMax
             ? ""
             : std::string(store::FilterWriter().expression(is_worse).op_not().view());
}

Failure TopRows::narrow(client::ScanOptions* scan) {
  const store::RowShape& shape = binding_.table().shape();
  scan->filter = filter_;
  if (Failure f = draw_sample(*scan); f || has_all_) return f;
  const Result<store::Filter> condition = store::Filter::parse(filter_, shape);
  if (!condition) return condition.failure();
  std::erase_if(sample_, [&](const Bytes image) { return condition->is_undecided({&image, 1}); });
  std::string narrowed = expression_.empty() ? bound_of_column() : bound_of_expression();
  if (narrowed.empty()) return {};
  if (!filter_.empty()) narrowed = filter_ + narrowed + static_cast<char>(store::kAnd);
  if (store::Filter::parse(narrowed, shape)) scan->filter = std::move(narrowed);
  return {};
}

}  // namespace ndb::mariadb
