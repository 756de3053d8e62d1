#include "handler/table.h"

#include <algorithm>

#include "base/text.h"
#include "client/constraints/plan_flags.h"
#include "handler/row_source.h"

namespace ndb::handler {

namespace {

// Whether an update of one row changes others of the same table.
bool follows_itself(const meta::Table& t) {
  return std::ranges::any_of(t.foreign, [&](const meta::ForeignKey& k) {
    return k.on_update > meta::Action::restrict && same_name(k.parent, t.name);
  });
}

bool has_new_number(const meta::Table& t, const WriteOptions& options) {
  return std::ranges::count(t.primary_key, options.numbered) != 0;
}

bool goes_row_by_row(const meta::Table& t, const WriteOptions& options) {
  return options.buffered && !(t.foreign.empty() && t.children.empty());
}

}  // namespace

const meta::Table& newest(const client::Table& table, const meta::Catalog& catalog) {
  const meta::Table* now = catalog.table(table.id());
  return now != nullptr ? *now : table.definition();
}

bool same_value(const store::RowShape& shape, Bytes a, Bytes b, std::uint16_t column) {
  return shape.is_null(a, column) == shape.is_null(b, column) && shape.stored(a, column) == shape.stored(b, column);
}

Result<std::string> rebased(const store::RowShape& shape, Bytes before, Bytes after, const OwnRows::Row& now) {
  if (!now)
    return {Error::illegal_change,
            "the statement has moved or deleted a row that it has yet to update; update one row at a time"};
  std::vector<store::Value> values;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++)
    values.push_back(shape.get(same_value(shape, before, after, c) ? Bytes(*now) : after, c));
  Writer merged;
  if (const Error e = shape.encode(values, merged); e != Error::ok) return e;
  return std::string(merged.view());
}

void Table::will_change(Bytes image) {
  outgrown_ = outgrown_ || table_.shape().is_newer(image);
  if (replaced_.empty() && table_.definition().foreign.empty()) return;
  store::KeyBuffer buffer;
  std::string identity = table_.shape().identity(table_.shape().key_of(image, buffer));
  replaced_.erase(identity);
  if (follows_itself(table_.definition())) as_read_[std::move(identity)] = image;
}

bool Table::was_replaced(Bytes key) const {
  return !replaced_.empty() && replaced_.contains(table_.shape().identity(key));
}

void Table::forget_reads() {
  as_read_.clear();
  replaced_.clear();
}

bool Table::removed(Bytes key) const {
  const OwnRows::Row* mine = x_.writes().own(table_.id(), key);
  return mine != nullptr && !*mine;
}

Failure Table::remove(Bytes key, const WriteOptions& options) {
  if (options.collects) return change(wire::Op::remove, key, {}, options);
  const Transaction::Mark mark = x_.mark();
  Failure f = change(wire::Op::remove, key, {}, options);
  if (f) x_.roll_back(mark);
  x_.release(mark);
  return f;
}

Result<bool> Table::write(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options) {
  const Result<std::string> merged = old_key ? keep_cascades(*old_key, image) : std::string();
  if (!merged) return merged.failure();
  if (!merged->empty()) image = *merged;
  for (int races = 1;; races++) {
    const Transaction::Mark mark = options.collects ? 0 : x_.mark();
    Result<bool> done = put(old_key, image, options);
    // Another transaction has written a conflicting row since this one looked, or has chosen the same number.
    const bool raced = options.conflict != OnConflict::fail && is_duplicate(done.error());
    if (raced) done = Error::row_changed;
    if (!done && !options.buffered) done = conflicts_.name_index(done.failure(), image);
    if (mark == 0) return done;
    if (!done) x_.roll_back(mark);
    x_.release(mark);
    if (!raced || !x_.open() || races == client::kConflictRetriesMax) return done;
  }
}

// Writes a row: a new one, or in place of the one with `old_key`.
Result<bool> Table::put(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options) {
  store::KeyBuffer buffer;
  const Bytes key = table_.shape().key_of(image, buffer);
  if (options.conflict != OnConflict::fail) {
    if (old_key && removed(*old_key)) return true;  // for another row of the same statement
    if (Result<bool> goes_on = resolve(old_key, image, options); !goes_on || !*goes_on) return goes_on;
  }
  Failure f;
  if (old_key && table_.shape().same_key(*old_key, key)) {
    if (outgrown_ && *old_key != key) return Error::no_such_table;  // a patch cannot spell the key anew
    f = change(wire::Op::replace, key, image, options);
  } else if (has_new_number(table_.definition(), options)) {
    x_.writes().will_insert(table_, true);
    f = change(wire::Op::insert, key, image, options);
  } else {
    f = put_at_new_key(old_key, key, image, options);
  }
  return f ? Result<bool>(f) : true;
}

// False: IGNORE leaves the row out. REPLACE removes the rows with its unique values; it overwrites the one with its
// key.
Result<bool> Table::resolve(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options) {
  const bool replaces = options.conflict == OnConflict::replace;
  const ConflictProbe::Search search{image, old_key.value_or(""), client::Lock::exclusive, replaces, options.numbered};
  for (std::size_t removals = 0; !replaces || removals < table_.unique().size(); removals++) {
    const Result<std::optional<Conflict>> found = conflicts_.find(search);
    if (!found) return found.failure();
    const std::optional<Conflict>& conflict = *found;
    if (!conflict) break;
    if (!replaces) return false;
    if (Failure f = change(wire::Op::remove, conflict->primary_key, {}, options)) return f;
  }
  return true;
}

Failure Table::put_at_new_key(std::optional<Bytes> old_key, Bytes key, Bytes image, const WriteOptions& options) {
  const OwnRows::Row* mine = x_.writes().own(table_.id(), key);
  const bool is_taken = options.conflict != OnConflict::replace && mine != nullptr && mine->has_value();
  const bool may_fail_earlier = !options.collects && goes_row_by_row(table_.definition(), options);  // by a foreign key
  if (is_taken && !may_fail_earlier)
    return {Error::row_exists, "table '" + table_.name() + "': " + std::string(error_info(Error::row_exists).sentence)};
  const bool replaces =
      options.conflict == OnConflict::replace && (mine != nullptr || !x_.locks().relies_on_absence(table_, key));
  if (Failure f = replaces ? make_way(key, image, options) : Failure{}) return f;
  x_.writes().will_insert(table_, false);
  if (old_key) {
    replaced_.insert(table_.shape().identity(*old_key));  // UPDATE .. FROM may offer the row again
    if (Failure f = change(wire::Op::remove, *old_key, image, options)) return f;
  }
  const Failure f = change(replaces ? wire::Op::write : wire::Op::insert, key, image, options);
  const bool cascades = old_key && !options.cascades_later && !newest(table_, *x_.cluster().catalog()).children.empty();
  return f || !cascades ? f : x_.writes().flush();  // the next row may have the same children
}

// Adds one operation to the transaction, as Transaction::add() describes it.
Failure Table::change(wire::Op op, Bytes key, Bytes image, const WriteOptions& options) {
  const bool moves = op == wire::Op::remove && !image.empty();
  if (op == wire::Op::remove && removed(key)) return {};  // by a cascade
  if (moves && outgrown_) return {Error::no_such_table, {}};
  const std::uint8_t flags = goes_row_by_row(table_.definition(), options) ? client::kRowByRow : 0;
  Failure f = !options.patch.empty()                 ? x_.writes().add_patch(table_, key, options.patch, image)
              : op == wire::Op::replace && outgrown_ ? update_known(key, image)
                                                     : x_.writes().add(op, table_, key, image, flags);
  if (f) return f;
  if (moves) return {};
  if (!options.collects) return x_.writes().flush();
  if (options.buffered || !x_.writes().should_flush()) return {};
  return options.overlaps ? x_.writes().flush_ahead() : x_.writes().flush();
}

// Changes the columns that are known here, and leaves the newer ones as they are.
Failure Table::update_known(Bytes key, Bytes image) {
  const store::RowShape& shape = table_.shape();
  Writer patch;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    if (!shape.column(c).in_key) shape.encode_patch(c, shape.get(image, c), patch);
  }
  return x_.writes().add_patch(table_, key, patch.view(), image);
}

// The image of the row, which is locked then; empty if there is none.
Result<std::string> Table::row_with_key(Bytes key) {
  RowSource row(x_, table_, {client::Lock::exclusive});
  if (Failure f = row.by_key(key)) return f;
  return std::string(row.at_end() ? Bytes() : row.image());
}

// REPLACE deletes the row that has the key. Unless a foreign key acts differently, overwriting it is the same.
Failure Table::make_way(Bytes key, Bytes image, const WriteOptions& options) {
  replaced_.insert(table_.shape().identity(key));
  const auto catalog = x_.cluster().catalog();
  bool acts_on_delete = false;
  std::vector<std::uint16_t> followed;  // columns whose changes cascade
  for (const std::string& name : newest(table_, *catalog).children) {
    const meta::Table* child = catalog->table(name);
    if (child == nullptr) continue;
    for (const meta::ForeignKey& k : child->foreign) {
      if (!same_name(k.parent, table_.name())) continue;
      acts_on_delete = acts_on_delete || k.on_delete != meta::Action::no_action;
      for (const std::string& column : k.parent_columns) {
        const int c = table_.column(column);
        if (c >= 0 && k.on_update > meta::Action::restrict) followed.push_back(static_cast<std::uint16_t>(c));
      }
    }
  }
  if (!acts_on_delete && followed.empty()) return {};
  const auto old = row_with_key(key);
  if (!old || old->empty()) return old.failure();
  const auto stays = [&](std::uint16_t c) { return same_value(table_.shape(), *old, image, c); };
  if (!acts_on_delete && std::ranges::all_of(followed, stays)) return {};
  const Failure f = change(wire::Op::remove, key, {}, options);
  return f ? f : x_.writes().flush();
}

// Columns that the statement leaves alone keep what the cascades of its earlier rows have written. Empty: nothing.
Result<std::string> Table::keep_cascades(Bytes key, Bytes image) {
  const store::RowShape& shape = table_.shape();
  if (as_read_.empty()) return std::string();
  const auto read = as_read_.extract(shape.identity(key));
  if (!read) return std::string();
  if (Failure f = x_.writes().flush()) return conflicts_.name_index(f);
  const OwnRows::Row* now = x_.writes().own(table_.id(), key);
  if (now == nullptr) return std::string();
  return rebased(shape, read.mapped(), image, *now);
}

}  // namespace ndb::handler
