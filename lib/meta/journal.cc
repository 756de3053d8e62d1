#include "meta/journal.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "base/work.h"
#include "meta/catalog.h"
#include "meta/codec/codec.h"
#include "meta/old_levels.h"

namespace ndb::meta {

namespace {

using EncodedItem = std::shared_ptr<const std::string>;
enum class JournalItem : std::uint8_t { event, identity };
constexpr std::uint8_t kImpliedEvent = 1, kHeldEvent = 2;

void encode_state(Writer& w, const TableState& state) {
  codec::flag(w, static_cast<bool>(state));
  if (!state) return;
  encode(w, *state.table);
  encode(w, state.identity);
}

void decode_state(Reader& r, TableState* state) {
  if (!codec::flag(r)) return;
  Table t;
  if (!decode(r, &t) || t.owner != 0 || check_definition(t)) return r.fail();
  decode(r, &state->identity);
  if (state->identity.columns.size() != t.columns.size()) r.fail();
  state->table = Definition(std::move(t));
}

template <class T>
void encode_if_any(Writer& w, const std::optional<T>& x) {
  codec::flag(w, x.has_value());
  if (x) encode(w, *x);
}

template <class T>
void decode_if_any(Reader& r, std::optional<T>* x) {
  if (codec::flag(r)) decode(r, &x->emplace());
}

void copy_for_level(Bytes event, std::uint8_t level, Writer& w) {
  Reader r(event);
  SchemaEvent e;
  decode(r, &e);
  if (!e.held && !e.database_before && !e.database_after) return w.raw(event);
  if (level < kLevelWithDatabaseDetails && e.database_before) e.database_before->details = {};
  if (level < kLevelWithDatabaseDetails && e.database_after) e.database_after->details = {};
  if (level < kLevelWithHolds) e.held = false;
  encode(w, e);
}

std::string block_of_identities(const std::vector<EncodedItem>& items) {
  Writer w;
  for (const EncodedItem& item : items) {
    w.put(JournalItem::identity);
    w.bytes32(*item);
  }
  return std::string(w.view());
}

}  // namespace

// It counts as implied, so that readers who know no holds skip it.
bool SchemaEvent::only_releases() const {
  return implied && before && after && before->foreign == after->foreign && before.identity == after.identity;
}

TableState with_old_rows(const SchemaEvent& e) {
  NDB_CHECK(e.after);
  if (!e.rebuilds() || !e.after->former) return e.after;
  Table t = *e.after.table;
  for (Column& c : t.columns) {
    const int place = t.former->column(c.name);
    if (place >= std::ssize(e.before->columns))
      c.old_rows = t.former->columns[static_cast<std::size_t>(place)].old_rows;
  }
  return {Definition(std::move(t)), e.after.identity};
}

TableIdentity identity_by_names(const Table& t) {
  TableIdentity identity{block_hash(lowered(t.name)) | 1};
  identity.columns.reserve(t.columns.size());
  for (const Column& c : t.columns) identity.columns.push_back(block_hash(lowered(c.name)));
  return identity;
}

int TableState::column(std::uint64_t column_identity) const {
  const auto found = std::ranges::find(identity.columns, column_identity);
  return found == identity.columns.end() ? -1 : static_cast<int>(found - identity.columns.begin());
}

TableIdentity SchemaJournal::identity_of(const Table& t) const {
  TableIdentity identity;
  if (const EncodedItem* stored = identities.find(t.id)) {
    Reader r(**stored);
    r.u32();
    decode(r, &identity);
  }
  return identity.columns.size() == t.columns.size() ? identity : identity_by_names(t);
}

void SchemaJournal::identify(TableId id, const TableIdentity& identity) {
  Writer w;
  w.u32(id);
  encode(w, identity);
  identities.put(id, std::make_shared<const std::string>(w.view()));
}

void SchemaJournal::append(const SchemaEvent& e) {
  Writer w;
  encode(w, e);
  bytes += w.size();
  events.put(static_cast<std::uint32_t>(next++), std::make_shared<const std::string>(w.view()));
  while (bytes > limits::kJournalBytesMax) {
    const auto oldest = static_cast<std::uint32_t>(first());
    Reader head(**events.find(oldest));
    head.u64();
    if (head.u64() == e.version) return;
    forgotten = head.u64();
    bytes -= (*events.find(oldest))->size();
    events.erase(oldest);
  }
}

void write_journal_page(const Catalog& c, std::uint64_t event, TableId table, std::size_t bytes_max, Writer& w,
                        std::uint8_t reader_level) {
  const SchemaJournal& j = c.journal;
  w.put(JournalPage{c.version, j.first(), j.next, j.begin, j.forgotten});
  const bool is_older = reader_level < c.feature_level && c.feature_level >= kLevelWithDatabaseDetails;
  for (event = std::max(event, j.first()); table == 0 && event < j.next && w.size() < bytes_max; event++) {
    const Bytes encoded = **j.events.find(static_cast<std::uint32_t>(event));
    is_older ? copy_for_level(encoded, reader_level, w) : w.raw(encoded);
  }
  for (auto i = j.identities.begin(); table != 0 && i != j.identities.end() && w.size() < bytes_max; ++i) {
    if ((*i).first >= table) w.raw(*(*i).second);
  }
  work::add_bytes(w.size());
}

void encode(Writer& w, const TableIdentity& identity) {
  w.u64(identity.table);
  codec::count(w, identity.columns.size());
  for (const std::uint64_t column : identity.columns) w.u64(column);
}

void decode(Reader& r, TableIdentity* identity) {
  identity->table = r.u64();
  identity->columns.resize(codec::count(r, limits::kColumnsMax, sizeof(std::uint64_t)));
  for (std::uint64_t& column : identity->columns) column = r.u64();
}

void encode(Writer& w, const Provenance& p) {
  w.put(p.origin);
  encode(w, p.identity);
}

void decode(Reader& r, Provenance* p) {
  p->origin = r.get<EventOrigin>();
  decode(r, &p->identity);
}

void encode(Writer& w, const SchemaEvent& e) {
  for (const std::uint64_t n : {e.number, e.version, e.epoch}) w.u64(n);
  w.put(e.origin);
  w.u8(static_cast<std::uint8_t>((e.implied ? kImpliedEvent : 0) | (e.held ? kHeldEvent : 0)));
  encode_state(w, e.before);
  encode_state(w, e.after);
  encode_if_any(w, e.database_before);
  encode_if_any(w, e.database_after);
  encode_if_any(w, e.storage);
}

void decode(Reader& r, SchemaEvent* e) {
  *e = {r.u64(), r.u64(), r.u64(), r.get<EventOrigin>()};
  const std::uint8_t flags = r.u8();
  if (flags > (kImpliedEvent | kHeldEvent)) r.fail();
  e->implied = (flags & kImpliedEvent) != 0;
  e->held = (flags & kHeldEvent) != 0;
  decode_state(r, &e->before);
  decode_state(r, &e->after);
  decode_if_any(r, &e->database_before);
  decode_if_any(r, &e->database_after);
  decode_if_any(r, &e->storage);
}

void encode(Writer& w, const SchemaJournal& j) {
  for (const std::uint64_t n : {j.first(), j.begin, j.forgotten}) w.u64(n);
  codec::count(w, j.pending.size());
  for (const auto& [table, provenance] : j.pending) {
    w.u32(table);
    encode(w, provenance);
  }
  codec::count(w, j.events.size() + j.identities.size());
  for (const auto& [number, event] : j.events) {
    w.put(JournalItem::event);
    w.bytes32(*event);
  }
  j.identities.each_block(block_of_identities, [&](const std::string& block) { w.raw(block); });
}

std::uint32_t decode_journal_head(Reader& r, SchemaJournal* j) {
  j->next = r.u64();
  j->begin = r.u64();
  j->forgotten = r.u64();
  for (std::uint32_t n = codec::count(r, limits::kTablesMax, 32); n > 0; n--) decode(r, &j->pending[r.u32()]);
  if (j->next == 0 || j->next > UINT32_MAX / 2) r.fail();
  return codec::count(r, UINT32_MAX / 2, 5);
}

void decode_journal_item(Reader& r, SchemaJournal* j) {
  const JournalItem kind = codec::number(r, JournalItem::identity);
  const Bytes item = r.bytes32();
  if (item.size() < 2 * sizeof(std::uint64_t)) return r.fail();
  auto kept = std::make_shared<const std::string>(item);
  if (kind == JournalItem::identity) return j->identities.put(load<TableId>(item.data()), std::move(kept));
  j->bytes += item.size();
  j->events.put(static_cast<std::uint32_t>(j->next++), std::move(kept));
}

}  // namespace ndb::meta
