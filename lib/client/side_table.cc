#include "client/side_table.h"

#include <forward_list>

#include "base/text.h"
#include "client/core.h"
#include "client/filled_columns.h"
#include "meta/keys.h"
#include "client/snapshot.h"
#include "meta/numbering.h"
#include "store/charset.h"
#include "store/domain.h"
#include "store/filter.h"
#include "store/value_head.h"

namespace ndb::client {

using limits::kValuePartBytes;
using store::LongValue;
using store::side_key;

namespace {

constexpr std::uint64_t kPartsTogether = 32;
static_assert(kPartsTogether * limits::kRowBytesMax <= limits::kReadBytesMax);
constexpr std::uint64_t kClaimLasts_ms = 3'600'000;
constexpr std::uint64_t kNumbersTogetherMax = 65536;
constexpr std::size_t kPatchValueBytes = 4096;  // the rest of the row is not known
constexpr std::uint16_t kPartColumn = 1, kDataColumn = 2;

bool refers_to(const Value& v, Bytes bytes) {
  if (!v.reference) return false;
  LongValue value{LongValue::of(v.bytes)->id};
  value.count(bytes);
  return value.reference() == store::without_head(v.bytes);
}

std::uint64_t first_number(const meta::Catalog& c, const Table& table) {
  const meta::Table* now = c.table(table.id());
  return (now != nullptr ? *now : table.definition()).first_number;
}

}  // namespace

std::string SideTable::side_row(std::uint64_t value, std::uint64_t part, Bytes data) const {
  Writer image;
  table_.side().shape().encode({{Value::of_uint(value), Value::of_uint(part), Value::of_bytes(data)}}, image);
  return std::string(image.view());
}

// ---- long values

std::uint64_t SideTable::new_id(std::uint64_t* now_ms) {
  std::uint64_t id = 0;
  bool due = false;
  detail::Core& core = *cluster_.core_;
  core.with([&](ClientMachine& m) {
    id = std::max<std::uint64_t>(1, block_hash(side_key(m.options().session, core.long_values++)));
    *now_ms = m.unix_ms(core.now());
    std::uint64_t& next = core.next_sweep_ms[table_.side().id()];
    due = *now_ms >= next;
    if (due) next = *now_ms + kClaimLasts_ms;
  });
  if (due) sweep(*now_ms);
  return id;
}

// The first transaction also writes the claim. Each later one needs the part before its own, which a restart of the
// cluster may have undone. So the whole value is there once the last of them is durable.
Failure SideTable::append(LongValue* value, Bytes claim, Bytes parts, bool last) {
  const std::uint64_t before = value->parts();
  bool undone = false;
  const Failure failure = run([&](Transaction& x) -> Failure {
    std::uint64_t part = before;
    const auto put = [&](Bytes data) {
      return x.add(wire::Op::write, table_.side(), side_key(value->id, part), side_row(value->id, part, data));
    };
    if (Failure f = before == 0 ? put(claim) : Failure{}) return f;
    for (std::size_t at = 0; at < parts.size(); at += kValuePartBytes) {
      part++;
      if (Failure f = put(parts.substr(at, kValuePartBytes))) return f;
    }
    if (before == 0) return {};
    std::string image;
    const auto there = x.read_key(table_.side(), side_key(value->id, before), &image, Lock::shared);
    if (!there) return there.failure();
    undone = !*there;
    return undone ? Failure{Error::no_such_row, {}} : x.commit(last);
  });
  if (undone) return {Error::node_failure, "a restart of the cluster has undone a part of this long value"};
  if (failure.error == Error::txn_too_large && parts.size() > kValuePartBytes) {  // for a small redo log
    const std::size_t half = (parts.size() / kValuePartBytes + 1) / 2 * kValuePartBytes;
    const Failure f = append(value, claim, parts.substr(0, half), false);
    return f ? f : append(value, claim, parts.substr(half), last);
  }
  if (!failure) value->count(parts);
  return failure;
}

// What is written here can be written again, and changes no row of the table.
Failure SideTable::run(const std::function<Failure(Transaction&)>& work) {
  const Failure f = cluster_.run(work);
  return f.error == Error::outcome_unknown ? Failure{Error::node_failure, {}} : f;
}

void SideTable::sweep(std::uint64_t now_ms) {
  store::FilterWriter claims;
  claims.compare(kPartColumn, store::Compare::eq, Value::of_int(0))
      .compare(0, store::Compare::ne, Value::of_int(0))
      .op_and();
  auto scan = cluster_.scan(table_.side(), {.filter = std::string(claims.view())});
  for (Bytes image; scan && *scan->next(&image);) {
    Reader data(table_.side().shape().stored(image, kDataColumn));
    data.u64();
    if (data.u64() + kClaimLasts_ms < now_ms) discard(table_.side().shape().get(image, 0).u);
  }
}

Failure SideTable::discard(std::uint64_t id) {
  return cluster_.run([&](Transaction& x) -> Failure {
    std::string image;
    const auto claimed = x.read_key(table_.side(), side_key(id, 0), &image, Lock::exclusive);
    if (!claimed || !*claimed) return claimed.failure();
    const std::uint64_t parts = std::min(Reader(table_.side().shape().stored(image, kDataColumn)).u64(),
                                         LongValue{id, limits::kLongValueBytesMax}.parts());
    for (std::uint64_t part = 0; part <= parts; part++) {
      if (Failure f = x.add(wire::Op::remove, table_.side(), side_key(id, part), {}, wire::kIfExists)) return f;
      if (Failure f = x.collected() >= limits::kScanBatchRows ? x.execute() : Failure{}) return f;
    }
    return {};
  });
}

Result<std::string> SideTable::write(const std::function<Failure(std::string*)>& next, std::uint64_t bytes_max) {
  const Failure too_long{Error::value_out_of_range, "a TEXT or BLOB value takes at most 1 GiB"};
  if (bytes_max > limits::kLongValueBytesMax) return too_long;
  if (table_.definition().side == 0) return Error::row_too_large;
  std::uint64_t now_ms = 0;
  LongValue value{new_id(&now_ms)};
  Writer claim;
  claim.u64(LongValue{value.id, bytes_max}.parts());
  claim.u64(now_ms);
  constexpr std::size_t kTogether = kPartsTogether * kValuePartBytes;
  Failure failure;
  std::string held, piece;
  do {
    piece.clear();
    failure = next(&piece);
    Bytes rest = held += piece;
    if (value.bytes + rest.size() > bytes_max) failure = too_long;
    for (; !failure && rest.size() > kTogether; rest.remove_prefix(kTogether))
      failure = append(&value, claim.view(), rest.substr(0, kTogether), false);
    held.erase(0, held.size() - rest.size());
  } while (!failure && !piece.empty());
  if (!failure) failure = append(&value, claim.view(), held, true);
  if (!failure) return value.reference();
  if (value.bytes != 0) discard(value.id);
  return failure;
}

Result<std::string> SideTable::write(Bytes value) {
  const auto next = [&](std::string* piece) {
    value.remove_prefix((*piece = value.substr(0, kValuePartBytes)).size());
    return Failure{};
  };
  return write(next, value.size());
}

Failure SideTable::read(const Value& v, const std::function<void(Bytes)>& take) {
  return read_parts(v, take, [&](const auto& keys) { return cluster_.read_keys(table_.side(), keys); });
}

Failure SideTable::read(const Value& v, const std::function<void(Bytes)>& take, Snapshot& snapshot) {
  return read_parts(v, take, [&](const auto& keys) { return snapshot.read_keys(table_.side(), keys); });
}

Failure SideTable::read_parts(const Value& v, const std::function<void(Bytes)>& take, const FetchParts& fetch) {
  if (!v.reference || table_.definition().side == 0) return take(v.bytes), Failure{};
  const LongValue value = *LongValue::of(v.bytes);
  LongValue seen{value.id};
  std::string parts;
  while (seen.bytes < value.bytes) {
    std::vector<std::string> keys;
    for (std::uint64_t part = seen.parts() + 1; part <= std::min(value.parts(), seen.parts() + kPartsTogether); part++)
      keys.push_back(side_key(value.id, part));
    const auto images = fetch(keys);
    if (!images) return images.failure();
    parts.clear();
    for (const std::string& image : *images) {
      if (image.empty()) return {Error::row_changed, {}};
      parts += table_.side().shape().stored(image, kDataColumn);
    }
    if (parts.empty()) return {Error::row_changed, {}};
    seen.count(parts);
    take(parts);
  }
  return seen.reference() == store::without_head(v.bytes)
             ? Failure{}
             : Failure{Error::verify_failed, "the parts of a long value do not match its checksum"};
}

// RowShape checks the texts that stay in their row.
Failure SideTable::check_text(const meta::Column& column, const Value& v) {
  const bool json = column.domain == meta::Domain::json && v.reference;
  if ((column.collation == meta::Collation::none && !json) || !is_long(column.type)) return {};
  const meta::Charset charset = charset_of(column.collation);
  if (!v.reference) return store::valid_text(charset, v.bytes) ? Failure{} : store::invalid_text(column);
  const auto value = LongValue::of(v.bytes);
  std::string claim;
  const Result<bool> is_new = value ? cluster_.read(table_.side(), side_key(value->id, 0), &claim) : false;
  if (!is_new || !*is_new) return is_new.failure();  // a row has taken it already
  if (std::string whole; json) {
    const Failure f = read(v, [&](Bytes piece) { whole += piece; });
    return f || store::is_json(whole) ? f : store::out_of_range(column);
  }
  store::TextCheck check(charset);
  if (Failure f = read(v, [&](Bytes piece) { check.take(piece); })) return f;
  return check.valid() ? Failure{} : store::invalid_text(column);
}

Failure SideTable::encode(Values row, bool numbers, Writer& image, std::vector<std::uint64_t>* written, Bytes same) {
  if (!table_.has_filled_columns()) return encode_complete(row, numbers, image, written, same);
  FilledColumns filled(cluster_, table_);
  const Result<Values> complete = filled.complete(row, numbers);
  return complete ? encode_complete(*complete, numbers, image, written, same) : complete.failure();
}

Failure SideTable::encode_complete(Values row, bool numbers, Writer& image, std::vector<std::uint64_t>* written,
                                   Bytes same) {
  const store::RowShape& shape = table_.shape();
  const auto& columns = table_.definition().columns;
  for (std::size_t c = 0; c < std::min(row.size(), columns.size()); c++) {
    if (columns[c].type >= meta::Type::time && store::too_precise(columns[c], row[c]))
      return store::out_of_range(columns[c]);
  }
  if (table_.definition().side == 0 || row.size() != columns.size()) {
    const Error e = shape.encode(row, image);
    return e == Error::ok ? Failure{} : shape.explain(row, e);
  }
  std::vector<Value> values(row.begin(), row.end());
  std::forward_list<std::string> references;
  const auto move_out = [&](std::uint16_t c) -> Failure {
    if (Failure f = check_text(columns[c], values[c])) return f;
    const bool kept = !same.empty() && refers_to(shape.get(same, c), values[c].bytes);
    auto reference = kept ? std::string(shape.stored(same, c)) : write(values[c].bytes);
    if (!reference) return reference.failure();
    if (!kept && written != nullptr) written->push_back(LongValue::of(*reference)->id);
    reference = store::headed(columns[c], *reference, values[c].bytes, head_length(table_.definition(), c));
    if (!reference) return reference.failure();
    values[c] = Value::of_reference(references.emplace_front(std::move(*reference)));
    return {};
  };
  std::multimap<std::size_t, std::uint16_t, std::greater<>> movable;
  for (std::uint16_t c = 0; c < columns.size(); c++) {
    if (Failure f = columns[c].auto_increment && (numbers || !values[c].is_null()) ? number(c, &values[c]) : Failure{})
      return f;
    if (Failure f = values[c].reference ? check_text(columns[c], values[c]) : Failure{}) return f;
    if (!is_long(columns[c].type) || values[c].kind != Value::Kind::bytes || values[c].reference) continue;
    if (Failure f = store::fits_variable(columns[c], values[c]) ? Failure{} : move_out(c)) return f;
    if (!values[c].reference && values[c].bytes.size() > 2 * sizeof(LongValue))
      movable.emplace(values[c].bytes.size(), c);
  }
  Error e = shape.encode(values, image);
  for (auto next = movable.begin(); e == Error::row_too_large && next != movable.end(); ++next) {
    if (Failure f = move_out(next->second)) return f;
    e = shape.encode(values, image);
  }
  return e == Error::ok ? Failure{} : shape.explain(values, e);
}

Failure SideTable::encode_patch(Changes changes, Writer& patch, std::vector<std::uint64_t>* written) {
  if (!table_.has_filled_columns()) return encode_complete(changes, patch, written);
  FilledColumns filled(cluster_, table_);
  const Result<Changes> complete = filled.complete(changes);
  return complete ? encode_complete(*complete, patch, written) : complete.failure();
}

Failure SideTable::encode_complete(Changes changes, Writer& patch, std::vector<std::uint64_t>* written) {
  for (const auto& [column, value] : changes) {
    if (column >= table_.shape().columns()) return {Error::no_such_column, {}};
    const meta::Column& definition = table_.definition().columns[column];
    if (store::too_precise(definition, value)) return store::out_of_range(definition);
    const bool moves = table_.definition().side != 0 && is_long(definition.type) && !value.reference &&
                       (value.bytes.size() > kPatchValueBytes || LongValue::of(value.bytes));
    if (Failure f = moves || value.reference ? check_text(definition, value) : Failure{}) return f;
    const auto reference = moves ? write(value.bytes) : std::string();
    if (!reference) return reference.failure();
    if (moves && written != nullptr) written->push_back(LongValue::of(*reference)->id);
    if (Error e = table_.shape().encode_patch(column, moves ? Value::of_reference(*reference) : value, patch);
        e != Error::ok)
      return e == Error::value_out_of_range ? store::out_of_range(definition)
             : e == Error::invalid_text     ? store::invalid_text(definition)
                                            : Failure{e, {}};
  }
  return {};
}

// ---- AUTO_INCREMENT

bool SideTable::numbers_key(Values row) const {
  const meta::Table& t = table_.definition();
  return row.size() == t.columns.size() && std::ranges::any_of(t.primary_key, [&](std::uint16_t c) {
           return t.columns[c].auto_increment && row[c].is_null();
         });
}

std::uint16_t SideTable::numbered_column() const {
  const std::vector<meta::Column>& columns = table_.definition().columns;
  return static_cast<std::uint16_t>(std::ranges::find_if(columns, &meta::Column::auto_increment) - columns.begin());
}

Result<std::uint64_t> SideTable::next_number() {
  Value value;
  if (Failure f = number(numbered_column(), &value)) return f;
  return value.u;
}

Failure SideTable::note_number(const Value& given) {
  Value value = given;
  return number(numbered_column(), &value);
}

Result<std::uint64_t> SideTable::peek_number() {
  {
    const std::lock_guard lock(cluster_.core_->numbers_mutex);
    if (const detail::Numbers& n = cluster_.core_->numbers[table_.side().id()]; n.next < n.end) return n.next;
  }
  std::string counter;
  const Result<bool> found = cluster_.read(table_.side(), side_key(0, 0), &counter);
  const Result<std::uint64_t> next = !found    ? found.failure()
                                     : !*found ? after_rows(numbered_column())
                                               : Reader(table_.side().shape().stored(counter, kDataColumn)).u64();
  return next ? std::max(*next, table_.definition().first_number) : next;
}

void SideTable::give_up_numbers() {
  const std::lock_guard lock(cluster_.core_->numbers_mutex);
  detail::Numbers& n = cluster_.core_->numbers[table_.side().id()];
  n.next = n.end;
}

Failure SideTable::raise_counter(std::uint64_t next) {
  for (std::uint16_t c = 0; c < table_.shape().columns(); c++) {
    if (table_.definition().columns[c].auto_increment) return reserve(c, next, 0).failure();
  }
  return {};
}

Failure SideTable::recount(std::uint16_t column) {
  const auto next = after_rows(column);
  return next ? reserve(column, *next, 0).failure() : next.failure();
}

// One more than the highest number in this column.
Result<std::uint64_t> SideTable::after_rows(std::uint16_t column) {
  std::uint64_t next = 1;
  auto scan = cluster_.scan(table_);
  for (Bytes image;;) {
    const auto more = scan ? scan->next(&image) : scan.failure();
    if (!more) return more.failure();
    if (!*more) return next;
    if (const Value v = table_.shape().get(image, column); v.i > 0) next = std::max(next, v.u + 1);
  }
}

// A client's blocks grow with the numbers that it has used or skipped, so it wastes at most an eighth. A block is
// a range of the counter, of which the client uses what the cluster's numbering allows.
Failure SideTable::number(std::uint16_t column, Value* value) {
  const auto fits = [&](const Value& v) {
    Writer unused;
    return v.i > 0 && table_.shape().encode_patch(column, v, unused) == Error::ok;
  };
  const bool given = !value->is_null();
  if (given && !fits(*value)) return {};
  const std::lock_guard lock(cluster_.core_->numbers_mutex);
  detail::Numbers& n = cluster_.core_->numbers[table_.side().id()];
  if (given && value->u < n.next) return {};
  const auto catalog = given ? nullptr : cluster_.catalog();
  meta::Numbering numbering = given ? meta::Numbering{} : meta::numbering_of(*catalog);
  if (!given && n.next < first_number(*catalog, table_)) n.next = n.end;  // ALTER TABLE has raised it
  const std::uint64_t wanted = given ? value->u : numbering.first_from(n.next);
  std::uint64_t skips = n.used == 0 || !given ? 0 : wanted - n.next;
  if (wanted >= n.end) {
    if (!given) {  // a client that has been idle knows an old catalog
      cluster_.refresh();
      numbering = meta::numbering_of(*cluster_.catalog());
    }
    std::uint64_t count = std::clamp<std::uint64_t>(n.used / 8, 1, kNumbersTogetherMax);
    // Without these, each row of a sparse import would wait for the disk.
    std::uint64_t gaps = given && count > 1 ? n.skipped / 8 : 0;
    while (gaps > 0 && !fits(Value::of_uint(wanted + 2 * gaps))) gaps /= 2;
    count += gaps;
    std::uint64_t counter = 0;
    const std::uint64_t span = count * numbering.increment;
    const auto first = reserve(column, given ? wanted : 0, span, count == 1, &counter);
    if (!first) return first.failure();
    if (counter != n.end)
      skips = n.skipped = 0;  // the gap may be what this client has wasted, and would feed on itself
    n.next = n.end = *first;
    if (given && wanted < *first) return {};
    n.end += span;
  }
  if (!given) *value = Value::of_uint(numbering.first_from(n.next));
  n.next = value->u + 1;
  n.used++;
  n.skipped += skips;
  return {};
}

// Takes `span` numbers from the counter, from `least` on, and returns the first. If the counter is beyond a `least`
// other than 0, it is only returned. A new counter begins behind the rows that are there. `single`: only one of the
// numbers will be used. *before: where the counter stood.
Result<std::uint64_t> SideTable::reserve(std::uint16_t column, std::uint64_t least, std::uint64_t span, bool single,
                                         std::uint64_t* before) {
  std::uint64_t first = 0;
  const Failure failure = run([&](Transaction& x) -> Failure {
    std::string counter;
    const auto found = x.read_key(table_.side(), side_key(0, 0), &counter, Lock::exclusive);
    const Result<std::uint64_t> stored = !found    ? found.failure()
                                         : !*found ? after_rows(column)
                                                   : Reader(table_.side().shape().stored(counter, kDataColumn)).u64();
    if (!stored) return stored.failure();
    first = std::max(*stored, first_number(*cluster_.catalog(), table_));
    if (before != nullptr) *before = first;
    const bool passed = least != 0 && least < first;
    if (*found && span != 0 && passed) return {};
    first = std::max(first, least);
    Writer next;
    next.u64(passed ? first : first + span);
    Failure f = x.add(*found ? wire::Op::replace : wire::Op::insert, table_.side(), side_key(0, 0),
                      side_row(0, 0, next.view()));
    // Numbers outlive a loss of power in this client, so they must in the cluster. A single primary key cannot be
    // used twice anyway: the insert draws another.
    if (!f) f = x.commit(!single || table_.definition().primary_key != std::vector{column});
    // Another client has created the counter. Data nodes take every hidden table for a unique index.
    return f.error == Error::unique_violation ? Failure{Error::row_changed, {}} : f;
  });
  return failure ? Result<std::uint64_t>(failure) : first;
}

}  // namespace ndb::client
