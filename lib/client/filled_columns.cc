#include "client/filled_columns.h"

#include <algorithm>

#include "base/check.h"
#include "client/core.h"
#include "meta/declared.h"
#include "store/domain.h"

namespace ndb::client {

std::vector<Value> with_all_columns(const meta::Table& t, Values row) {
  std::vector<Value> all(row.begin(), row.end());
  const int hidden = t.hidden_key();
  if (hidden >= 0 && row.size() + 1 == t.columns.size()) all.insert(all.begin() + hidden, Value::null());
  if (all.size() == t.columns.size()) return all;
  std::vector<std::uint16_t> given = declared_columns(t);
  std::erase(given, hidden);
  if (given.size() != row.size()) return {};
  all.assign(t.columns.size(), Value::null());
  for (std::size_t i = 0; i < given.size(); i++) all[given[i]] = row[i];
  return all;
}

Result<Values> FilledColumns::complete(Values row, bool is_new) {
  NDB_CHECK(table_.has_filled_columns());
  const auto& columns = table_.definition().columns;
  values_ = with_all_columns(table_.definition(), row);
  if (values_.size() != columns.size()) return Error::bad_row_image;
  for (std::size_t c = 0; c < columns.size(); c++) {
    if (columns[c].hidden && is_new && values_[c].is_null() && !columns[c].auto_increment) values_[c] = new_key();
    if (table_.shape().column(static_cast<std::uint16_t>(c)).dropped) values_[c] = store::blank_value(columns[c]);
    if (Failure f = conform(columns[c], &values_[c])) return f;
  }
  return Values(values_);
}

Result<Changes> FilledColumns::complete(Changes changes) {
  NDB_CHECK(table_.has_filled_columns());
  const auto& columns = table_.definition().columns;
  changes_.assign(changes.begin(), changes.end());
  for (auto& [column, value] : changes_) {
    if (Failure f = column < columns.size() ? conform(columns[column], &value) : Failure{}) return f;
  }
  for (std::size_t c = 0; c < columns.size() && !changes.empty(); c++) {
    const auto names_it = [&](const auto& change) { return change.first == c; };
    if (columns[c].now_on_update && std::ranges::none_of(changes, names_it))
      changes_.emplace_back(static_cast<std::uint16_t>(c), time_for(columns[c]));
  }
  return Changes(changes_);
}

Failure FilledColumns::stamp(Bytes old_image, const std::function<bool(std::uint16_t)>& assigned, Writer* image) {
  const store::RowShape& shape = table_.shape();
  bool changes = false;
  Writer patch, stamped;
  const auto count = static_cast<std::uint16_t>(shape.columns());
  for (std::uint16_t c = 0; c < count; c++) {
    if (shape.column(c).dropped) continue;
    const bool same = shape.is_null(old_image, c) == shape.is_null(image->view(), c) &&
                      shape.stored(old_image, c) == shape.stored(image->view(), c);
    changes = changes || !same;
    const meta::Column& column = shape.column(c).column;
    if (same && column.now_on_update && !assigned(c)) shape.encode_patch(c, time_for(column), patch);
  }
  if (!changes || patch.empty()) return {};
  if (const Error e = shape.apply_update(image->view(), patch.view(), stamped); e != Error::ok) return {e, {}};
  *image = std::move(stamped);
  return {};
}

Failure FilledColumns::conform(const meta::Column& c, Value* value) {
  if (!store::is_restricted(c) || value->kind != Value::Kind::bytes || value->reference) return {};
  bool from_server = false;
  const bool is_error_member = c.domain == meta::Domain::enumeration && value->bytes == store::error_member(c.members);
  if (is_error_member || c.domain == meta::Domain::json)
    cluster_.core_->with([&](ClientMachine& m) { from_server = m.acts_for_sql_server(); });
  if (from_server) return {};
  return store::to_domain(c, value->bytes, value, &texts_.emplace_front()) ? Failure{} : store::out_of_range(c);
}

// A number that grows with the time, big-endian so that rows sort as they were inserted, and the client's random
// session.
Value FilledColumns::new_key() {
  constexpr unsigned kCountBits = 20;
  detail::Core& core = *cluster_.core_;
  Writer key;
  core.with([&](ClientMachine& m) {
    core.last_hidden_key = std::max(core.last_hidden_key + 1, m.unix_ms(core.now()) << kCountBits);
    key.u64(__builtin_bswap64(core.last_hidden_key));
    key.u64(m.options().session);
  });
  return Value::of_bytes(texts_.emplace_front(key.view()));
}

Value FilledColumns::time_for(const meta::Column& c) {
  detail::Core& core = *cluster_.core_;
  if (now_ms_ == 0) core.with([&](ClientMachine& m) { now_ms_ = m.unix_ms(core.now()); });
  std::uint64_t step_ms = 1;
  for (unsigned digits = c.scale; digits < 3; digits++) step_ms *= 10;
  return Value::of_int(static_cast<std::int64_t>(now_ms_ / step_ms * step_ms * 1000));
}

}  // namespace ndb::client
