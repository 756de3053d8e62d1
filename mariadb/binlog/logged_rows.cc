#include "logged_rows.h"

#include "feed/apply_order.h"
#include "log_file.h"
#include "log_gate.h"

namespace ndb::mariadb {
namespace {

bool has_values_of(const TABLE& row, const KEY& key) {
  return std::ranges::all_of(std::span(key.key_part, key.user_defined_key_parts),
                             [&](const KEY_PART_INFO& part) { return bitmap_is_set(row.read_set, part.fieldnr - 1U); });
}

// Whether a replica finds the row.
bool is_identified(const TABLE* row) {
  if (row == nullptr || bitmap_is_set_all(row->read_set)) return true;
  return row->s->primary_key != MAX_KEY && has_values_of(*row, row->key_info[row->s->primary_key]);
}

bool has_unique_values(const TABLE* row) {
  if (row == nullptr || bitmap_is_set_all(row->read_set)) return true;
  return std::ranges::all_of(std::span(row->key_info, row->s->keys), [&](const KEY& key) {
    return ((key.flags & HA_NOSAME) == 0 && !is_long_unique(key)) || has_values_of(*row, key);
  });
}

}  // namespace

Result<LoggedRows::Forms*> LoggedRows::forms_of(const meta::Tables::Pointer& t) {
  constexpr std::size_t kOpenTablesMax = 256;
  const auto known = forms_.find(t->id);
  if (known != forms_.end() && known->second.definition == t) return &known->second;
  if (forms_.size() == kOpenTablesMax) forms_.erase(forms_.begin());
  auto before = LoggedTable::open(thd_, *t), after = LoggedTable::open(thd_, *t);
  if (!before) return before.failure();
  if (!after) return after.failure();
  return &(forms_[t->id] = {t, std::move(*before), std::move(*after)});
}

Failure LoggedRows::write_table(const meta::Tables::Pointer& table, feed::NetChanges& changes) {
  const store::RowShape& shape = changes.front()->table->shape;
  const Result<Forms*> found = forms_of(table);
  if (!found) return found.failure();
  const Forms& forms = **found;
  const Failure failure = feed::apply_in_order(changes, &space_, [&](Bytes before, Bytes after) {
    if (log_gate().is_closed()) return Failure{Error::cancelled, {}};
    if (forms.after->form().s->sequence != nullptr) return write_sequence(forms, shape, before, after);
    return write_row(forms, shape, before, after);
  });
  forms.before->free_long_values();
  forms.after->free_long_values();
  return failure ? failure : log_.end_table();
}

Failure LoggedRows::write_row(const Forms& forms, const store::RowShape& shape, Bytes before, Bytes after) {
  const meta::Table& t = forms.before->definition();
  const TABLE *old_row = nullptr, *new_row = nullptr;
  if (!before.empty()) {
    if (Failure failure = forms.before->decode(shape, before, values_)) return failure;
    old_row = &forms.before->form();
  }
  if (!after.empty()) {
    if (Failure failure = forms.after->decode(shape, after, values_)) return failure;
    new_row = &forms.after->form();
  }
  if (!is_identified(old_row) || !has_unique_values(new_row)) {
    if (!values_.is_gone(t.side))
      return {Error::feed_gap, fmt::format("a long value that identifies a row of table '{}' is lost", t.name)};
    abandoned_.insert(t.side);
  }
  if (!abandoned_.contains(t.side)) return log_.add_row(forms.after->form(), old_row, new_row);
  log_.omit_row();
  return {};
}

// MariaDB logs each state of a sequence as an insert. Of a plain transaction, a replica takes only an advance.
Failure LoggedRows::write_sequence(const Forms& forms, const store::RowShape& shape, Bytes before, Bytes after) {
  constexpr std::uint16_t kNotCached = 0, kIncrement = 4, kFields = 8;
  if (after.empty()) return {};
  bool only_advances = !before.empty();
  for (std::uint16_t column = kNotCached + 1; only_advances && column < kFields; column++)
    only_advances = shape.stored(before, column) == shape.stored(after, column);
  if (only_advances) {
    const std::int64_t from = shape.get(before, kNotCached).i, to = shape.get(after, kNotCached).i;
    if (from == to) return {};
    only_advances = (to < from) == (shape.get(after, kIncrement).i < 0);
  }
  if (Failure failure = write_row(forms, shape, {}, after)) return failure;
  if (!only_advances) log_.mark_as_definition();
  return {};
}

}  // namespace ndb::mariadb
