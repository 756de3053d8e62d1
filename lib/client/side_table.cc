#include "client/side_table.h"

#include <forward_list>

#include "base/check.h"
#include "base/text.h"
#include "client/core.h"
#include "client/filled_columns.h"
#include "client/numbers.h"
#include "meta/keys.h"
#include "client/reads/snapshot.h"
#include "meta/field_notes.h"
#include "store/ascii.h"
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
constexpr std::size_t kPatchValueBytes = 4096;  // the rest of the row is not known
constexpr std::uint16_t kPartColumn = 1, kDataColumn = 2;

bool refers_to(const Value& v, Bytes bytes) {
  if (!v.reference) return false;
  LongValue value{LongValue::of(v.bytes)->id};
  value.count(bytes);
  return value.reference() == store::without_head(v.bytes);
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

// What is written here can be written again, and changes no row of the table. The commit of the row waits for the
// disks.
Failure SideTable::run(const std::function<Failure(Transaction&)>& work) {
  const Failure f = cluster_.run([&](Transaction& x) {
    const Failure failure = work(x);
    return failure || !x.open() ? failure : x.commit(false);
  });
  return f.error == Error::outcome_unknown ? Failure{Error::node_failure, {}} : f;
}

void SideTable::sweep(std::uint64_t now_ms) {
  store::FilterWriter claims;
  claims.compare(kPartColumn, store::Compare::eq, Value::of_int(0))
      .compare(0, store::Compare::ne, Value::of_int(0))
      .op_and();
  auto scan = cluster_.scan_fragments(table_.side(), {.filter = std::string(claims.view())});
  if (!scan) return;
  for (Bytes image;;) {
    const Result<bool> more = scan->next(&image);
    if (!more || !*more) return;
    Reader data(table_.side().shape().stored(image, kDataColumn));
    data.u64();
    if (data.u64() + kClaimLasts_ms < now_ms) discard(table_.side().shape().get(image, 0).u);
  }
}

Result<bool> SideTable::has_values() {
  if (!table_.definition().has_long_values()) return false;
  store::FilterWriter values;
  values.compare(0, store::Compare::ne, Value::of_int(0));
  auto scan = cluster_.scan_fragments(table_.side(), {.filter = std::string(values.view())});
  if (!scan) return scan.failure();
  Bytes image;
  return scan->next(&image);
}

Failure SideTable::discard(std::uint64_t id) {
  if (table_.definition().side == 0) return {};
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
    return x.commit(false);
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
  while (seen.bytes < value.bytes) {
    std::vector<std::string> keys;
    for (std::uint64_t part = seen.parts() + 1; part <= std::min(value.parts(), seen.parts() + kPartsTogether); part++)
      keys.push_back(side_key(value.id, part));
    const auto images = fetch(keys);
    if (!images) return images.failure();
    if (images->empty()) return {Error::row_changed, {}};
    for (const std::string& image : *images) {
      const Bytes part = image.empty() ? Bytes() : table_.side().shape().stored(image, kDataColumn);
      if (part.empty()) return {Error::row_changed, {}};
      seen.count(part);
      take(part);
    }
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
  if (!v.reference && is_ascii(column) && !store::in_domain(column, v)) return store::out_of_range(column);
  if (!v.reference) return store::valid_text(charset, v.bytes) ? Failure{} : store::invalid_text(column);
  bool is_from_row = false;  // an SQL server streams no values
  cluster_.core_->with([&](ClientMachine& m) { is_from_row = m.acts_for_sql_server(); });
  if (is_from_row) return {};
  const auto value = LongValue::of(v.bytes);
  std::string claim;
  const Result<bool> is_new = value ? cluster_.read(table_.side(), side_key(value->id, 0), &claim) : false;
  if (!is_new || !*is_new) return is_new.failure();  // a row has taken it already
  if (std::string whole; json) {
    const Failure f = read(v, [&](Bytes piece) { whole += piece; });
    return f || store::is_json(whole) ? f : store::out_of_range(column);
  }
  store::TextCheck check(charset);
  std::uint64_t characters = 0;  // of ascii
  const auto take = [&](Bytes piece) {
    check.take(piece);
    if (is_ascii(column)) characters += store::characters_in(piece);
  };
  if (Failure f = read(v, take)) return f;
  if (column.size_limit != 0 && characters > column.size_limit) return store::out_of_range(column);
  return check.valid() ? Failure{} : store::invalid_text(column);
}

static bool is_negative_fraction(const meta::Column& column, const Value& value) {
  if (column.type == meta::Type::decimal) return !value.bytes.empty() && (value.bytes.front() & '\x80') == 0;
  if (column.type != meta::Type::float32 && column.type != meta::Type::float64) return false;
  if (value.kind == Value::Kind::int64) return value.i < 0;
  return value.kind == Value::Kind::float64 && value.d < 0;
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
    if (!is_negative_fraction(columns[c], row[c])) continue;
    if (Failure f = schema::check_may_be_negative(table_.definition(), columns[c])) return f;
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
    const bool counts = columns[c].auto_increment && fills_numbers_ && (numbers || !values[c].is_null());
    if (Failure f = counts ? Numbers(cluster_, table_, c).fill(&values[c]) : Failure{}) return f;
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
    if (is_negative_fraction(definition, value)) {
      if (Failure f = schema::check_may_be_negative(table_.definition(), definition)) return f;
    }
    if (definition.auto_increment && table_.definition().side != 0 && !value.is_null()) {
      if (Failure f = note_number(value)) return f;
    }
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
  std::vector<Value> all;
  if (table_.shape().has_dropped() && t.hidden_key() < 0) row = all = with_all_columns(t, row);
  return row.size() == t.columns.size() && std::ranges::any_of(t.primary_key, [&](std::uint16_t c) {
           return t.columns[c].auto_increment && row[c].is_null();
         });
}

SideTable SideTable::without_numbers() const {
  SideTable side = *this;
  side.fills_numbers_ = false;
  return side;
}

Numbers SideTable::own_numbers() const {
  const auto column = Numbers::column_of(table_.definition());
  NDB_CHECK(column.has_value());
  return {cluster_, table_, *column};
}

Result<std::uint64_t> SideTable::next_number() {
  Value value;
  if (Failure f = own_numbers().fill(&value)) return f;
  return value.u;
}

Failure SideTable::note_number(const Value& given) {
  Value value = given;
  return own_numbers().fill(&value);
}

Result<std::uint64_t> SideTable::peek_number() { return own_numbers().peek(true); }

void SideTable::give_up_numbers() {
  if (Numbers::column_of(table_.definition())) own_numbers().give_up_block();
}

Failure SideTable::raise_counter(std::uint64_t next) {
  const auto column = Numbers::column_of(table_.definition());
  return column ? Counter(cluster_, table_, *column).change({.least = next}).failure() : Failure{};
}

Failure SideTable::recount(std::uint16_t column) {
  if (column >= table_.definition().columns.size()) return {Error::no_such_column, {}};
  if (table_.definition().side == 0) return {Error::bad_definition, "the table has no counter"};
  return Numbers(cluster_, table_, column).recount();
}

}  // namespace ndb::client
