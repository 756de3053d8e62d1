// The bytes of a table (docs/internals/FORMATS.md, section 5).
#include <algorithm>

#include "meta/automatic_directories.h"
#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"
#include "meta/table_formats.h"
#include "meta/ties.h"
#include "meta/word_table.h"

namespace ndb::meta {

namespace {

// regular: bucket i -> i mod n; same: as that of the table before.
enum class MapForm : std::uint8_t { empty = 0, regular, listed, same };

void encode_map(Writer& w, const BucketMap& map, const BucketMap* before) {
  if (map.empty()) return w.u8(static_cast<std::uint8_t>(MapForm::empty));
  if (before != nullptr && map == *before) return w.u8(static_cast<std::uint8_t>(MapForm::same));
  NDB_CHECK(map.size() == limits::kBuckets);
  const std::uint32_t n = map.fragments();
  bool regular = true;
  std::uint32_t due = 0;  // i mod n: a division for each bucket would take most of the time
  for (std::uint32_t i = 0; i < limits::kBuckets && regular; i++) {
    regular = map[i] == due;
    if (++due == n) due = 0;
  }
  if (regular) {
    w.u8(static_cast<std::uint8_t>(MapForm::regular));
    w.u16(static_cast<std::uint16_t>(n));
    return;
  }
  w.u8(static_cast<std::uint8_t>(MapForm::listed));
  w.raw(Bytes(reinterpret_cast<const char*>(map.begin()), map.size() * sizeof(FragmentId)));
}

BucketMap decode_map(Reader& r, std::size_t fragments, const BucketMap* before) {
  const auto form = codec::number(r, MapForm::same);
  if (form == MapForm::empty) return {};
  if (form == MapForm::same) {
    if (before == nullptr || before->empty() || before->fragments() > fragments) {
      r.fail();
      return {};
    }
    return *before;
  }
  if (form == MapForm::regular) {
    const std::uint16_t n = r.u16();
    if (n == 0 || n > fragments) {
      r.fail();
      return {};
    }
    return initial_map(n);
  }
  const Bytes b = r.raw(limits::kBuckets * sizeof(FragmentId));
  if (r.bad()) return {};
  std::vector<FragmentId> map(limits::kBuckets);
  std::memcpy(map.data(), b.data(), b.size());
  for (const FragmentId f : map) {
    if (f >= fragments) {
      r.fail();
      return {};
    }
  }
  return map;
}

void encode(Writer& w, const Distribution& d, const Distribution* before) {
  codec::count(w, d.groups.size());
  for (const GroupId g : d.groups) w.u32(g);
  encode_map(w, d.map, before == nullptr ? nullptr : &before->map);
  encode_map(w, d.next, before == nullptr ? nullptr : &before->next);
  w.u8(static_cast<std::uint8_t>(d.phase));
  codec::count(w, d.steps.size());
  for (const PhaseStep& s : d.steps) {
    w.u64(s.view);
    w.u8(static_cast<std::uint8_t>(s.phase));
  }
  w.u64(d.view);
}

void decode(Reader& r, Distribution* d, const Distribution* before) {
  d->groups.resize(codec::count(r, limits::kFragmentsMax, sizeof(GroupId)));
  for (GroupId& g : d->groups) {
    g = r.u32();
    if (g >= limits::kGroupsMax && g != kNoGroup) r.fail();
  }
  d->map = decode_map(r, d->groups.size(), before == nullptr ? nullptr : &before->map);
  d->next = decode_map(r, d->groups.size(), before == nullptr ? nullptr : &before->next);
  d->phase = codec::number(r, Phase::cleaning);
  if (d->map.empty() && (!d->next.empty() || !d->groups.empty())) r.fail();
  if (d->next.empty() != (d->phase == Phase::none)) r.fail();
  d->steps.resize(codec::count(r, static_cast<std::size_t>(Phase::cleaning), sizeof(View) + 1));
  for (PhaseStep& s : d->steps) {
    s.view = r.u64();
    s.phase = codec::number(r, Phase::cleaning, Phase::prepare);
  }
  d->view = r.u64();
}

constexpr std::uint8_t kFormatOfIndexes = 2;
constexpr std::uint8_t kFormatOfChanges = 3;  // ordered indexes, added columns, defaults that are the time
constexpr std::uint8_t kFormatOfRules = 4;    // constraints, more kinds of hidden tables, alterations
constexpr std::uint8_t kFormatOfRevisions = 5;
constexpr std::uint8_t kFormatOfDetails = 6;
constexpr std::uint8_t kFormatOfFullText = 7;  // also of global indexes, and of foreign keys to ordered ones

// Table::ties shares a number with Table::created, where older clients pass over it.
constexpr unsigned kTiesShift = 62;

void decode_creation(Reader& r, Table* t) {
  const std::uint64_t number = r.u64();
  t->created = number % (std::uint64_t{1} << kTiesShift);
  t->ties = static_cast<Ties>(number >> kTiesShift);
  if (t->ties > Ties::by_key) r.fail();
}

// A flag of a column or of a part of an index shares its byte with this bit, which says that details follow.
constexpr std::uint8_t kDetailsFollow = 2;

void encode_flags(Writer& w, bool flag, bool details) { w.u8((flag ? 1 : 0) | (details ? kDetailsFollow : 0)); }

bool decode_flags(Reader& r, bool* flag) {
  const std::uint8_t v = r.u8();
  if (v > (1 | kDetailsFollow)) r.fail();
  *flag = (v & 1) != 0;
  return (v & kDetailsFollow) != 0;
}

bool has_more(const Column& c) { return c.now_by_default || c.old_rows; }

std::uint8_t format_of(const Table& t) {
  if (has_newest_format(t)) return kFormatOfFullText;
  if (has_details(t)) return kFormatOfDetails;
  if (t.revision != 0) return kFormatOfRevisions;
  if (uses_rules(t)) return kFormatOfRules;
  if (!t.ordered.empty() || t.added != 0 || std::any_of(t.columns.begin(), t.columns.end(), has_more))
    return kFormatOfChanges;
  return !t.unique.empty() || t.owner != 0 ? kFormatOfIndexes : codec::kFormat;
}

void encode_column(Writer& w, const Column& c) {
  w.bytes32(c.name);
  w.u8(static_cast<std::uint8_t>(c.type));
  w.u32(c.length);
  w.u8(c.precision);
  w.u8(c.scale);
  codec::flag(w, c.nullable);
  codec::flag(w, c.default_value.has_value());
  if (c.default_value) w.bytes32(*c.default_value);
}

void decode_column(Reader& r, Column* c) {
  // check_definition() refuses names that are too long; here only the memory is bounded.
  c->name = codec::text(r, limits::kMetaTextBytesMax);
  c->type = codec::number(r, Type::blob, Type::tinyint);
  c->length = r.u32();
  c->precision = r.u8();
  c->scale = r.u8();
  c->nullable = codec::flag(r);
  if (codec::flag(r)) c->default_value = codec::text(r, limits::kMetaTextBytesMax);
}

void encode_names(Writer& w, const std::vector<std::string>& names) {
  codec::count(w, names.size());
  for (const std::string& name : names) w.bytes32(name);
}

std::vector<std::string> decode_names(Reader& r, std::size_t max = limits::kTablesMax) {
  std::vector<std::string> names(codec::count(r, max, 4));
  for (std::string& name : names) name = codec::text(r);
  return names;
}

void encode_details(Writer& w, const Column& c) {
  w.put(c.collation);
  w.u32(c.characters);
  w.u32(c.size_limit);
  w.put(c.domain);
  encode_names(w, c.members);
  codec::flag(w, c.now_on_update);
  codec::flag(w, c.hidden);
  w.bytes32(c.comment);
  w.put(c.storage);
}

void decode_details(Reader& r, Column* c) {
  c->collation = codec::number(r, kLastCollation);
  c->characters = r.u32();
  c->size_limit = r.u32();
  c->domain = codec::number(r, Domain::json);
  c->members = decode_names(r);
  c->now_on_update = codec::flag(r);
  c->hidden = codec::flag(r);
  c->comment = codec::text(r);
  c->storage = codec::number(r, Storage::disk);
  if (!has_details(*c)) r.fail();  // one form only
}

// What format 3 has behind all columns.
void encode_more(Writer& w, const Column& c) {
  encode_flags(w, c.now_by_default, has_details(c));
  if (has_details(c)) encode_details(w, c);
  codec::flag(w, c.old_rows.has_value());
  if (c.old_rows) w.bytes32(*c.old_rows);
}

void decode_more(Reader& r, Column* c) {
  if (decode_flags(r, &c->now_by_default)) decode_details(r, c);
  if (codec::flag(r)) c->old_rows = codec::text(r, limits::kMetaTextBytesMax);
}

void encode(Writer& w, const std::vector<std::uint16_t>& numbers) {
  codec::count(w, numbers.size());
  for (const std::uint16_t n : numbers) w.u16(n);
}

std::vector<std::uint16_t> decode_numbers(Reader& r) {
  std::vector<std::uint16_t> numbers(codec::count(r, UINT16_MAX, sizeof(std::uint16_t)));
  for (std::uint16_t& n : numbers) n = r.u16();
  return numbers;
}

void decode_indexes(Reader& r, Table* t) {
  t->unique.resize(codec::count(r, limits::kUniqueIndexesMax, 12));
  for (UniqueIndex& i : t->unique) {
    i.name = codec::text(r, limits::kMetaTextBytesMax);
    i.columns = decode_numbers(r);
    i.table = r.u32();
  }
  t->owner = r.u32();
  if (t->owner != 0) t->purpose = Purpose::unique_index;
}

void decode_changes(Reader& r, Table* t) {
  t->ordered.resize(codec::count(r, limits::kOrderedIndexesMax, 17));
  for (OrderedIndex& i : t->ordered) codec::decode(r, &i);
  t->added = r.u16();
  for (Column& c : t->columns) {
    if (!r.bad()) decode_more(r, &c);
  }
}

void encode_rules(Writer& w, const Table& t) {
  w.put(t.purpose);
  w.u32(t.side);
  for (const Column& c : t.columns) codec::flag(w, c.auto_increment);
  codec::count(w, t.foreign.size());
  for (const ForeignKey& k : t.foreign) {
    w.bytes32(k.name);
    encode(w, k.columns);
    w.bytes32(k.parent);
    encode_names(w, k.parent_columns);
    w.put(k.on_delete);
    w.put(k.on_update);
  }
  encode_names(w, t.children);
  codec::count(w, t.checks.size());
  for (const Check& c : t.checks) {
    w.bytes32(c.name);
    w.bytes32(c.expression);
    encode(w, c.columns);
  }
  w.put(t.balance);
  codec::flag(w, t.fully_replicated);
  codec::encode_tables(w, t.copies);
  w.put(t.alteration.phase);
  codec::encode_tables(w, t.alteration.tables);
  w.u64(t.rules_view);
  w.u64(t.since);
  for (const Definition* d : {&t.alteration.target, &t.former}) {
    codec::flag(w, d->get() != nullptr);
    if (*d) meta::encode(w, **d);
  }
}

void encode_storage(Writer& w, const Table& t) {
  codec::flags(w, t.on_disk, t.disk.any());
  w.bytes32(t.tablespace);
  if (!t.disk.any()) return;
  w.u32(t.disk.tablespace);
  encode(w, t.disk.columns);
  w.u64(t.disk.pass);
  encode(w, t.disk.leaving);
  codec::encode_tables(w, t.disk.leaving_spaces);
}

void decode_storage(Reader& r, Table* t) {
  bool placed = false;
  codec::flags(r, &t->on_disk, &placed);
  t->tablespace = codec::text(r);
  if (!placed) return;
  t->disk = {r.u32(), decode_numbers(r), r.u64(), decode_numbers(r), codec::decode_tables(r, kTablespacesMax + 1)};
  if (!t->disk.any()) r.fail();  // one form only
}

void encode_details(Writer& w, const Table& t) {
  w.bytes32(t.database);
  w.bytes32(t.local_name);
  w.bytes32(t.comment);
  w.bytes32(encoded_server_image(t));
  w.bytes32(t.server_rule);
  w.u64(t.first_number);
  w.put(t.collation);
  for (const UniqueIndex& i : t.unique) encode(w, i.prefixes);
  for (const ForeignKey& k : t.foreign) codec::flag(w, k.unchecked);
  encode_storage(w, t);
}

void decode_details(Reader& r, Table* t) {
  t->database = codec::text(r);
  t->local_name = codec::text(r);
  t->comment = codec::text(r);
  decode_server_image(codec::text(r), t);
  t->server_rule = codec::text(r);
  t->first_number = r.u64();
  t->collation = codec::number(r, kLastCollation);
  for (UniqueIndex& i : t->unique) i.prefixes = decode_numbers(r);
  for (ForeignKey& k : t->foreign) k.unchecked = codec::flag(r);
  decode_storage(r, t);
}

void encode_fulltext(Writer& w, const Table& t) {
  codec::count(w, t.fulltext.size());
  for (const FullTextIndex& i : t.fulltext) {
    w.bytes32(i.name);
    encode(w, i.columns);
    w.u8(i.shortest);
    w.u8(i.longest);
    codec::flags(w, i.skips_stop_words, !i.stop_words.empty());
    w.u32(i.table);
    if (!i.stop_words.empty()) encode_names(w, i.stop_words);
  }
  for (const ForeignKey& k : t.foreign) codec::flag(w, k.to_index);
}

void decode_fulltext(Reader& r, Table* t) {
  t->fulltext.resize(codec::count(r, kFullTextIndexesMax, 15));
  for (FullTextIndex& i : t->fulltext) {
    i = {codec::text(r), decode_numbers(r), r.u8(), r.u8()};
    bool has_list = false;
    codec::flags(r, &i.skips_stop_words, &has_list);
    i.table = r.u32();
    if (!has_list) continue;
    i.stop_words = decode_names(r, kStopWordBytesMax);
    if (i.stop_words.empty()) r.fail();  // one form only
  }
  for (ForeignKey& k : t->foreign) k.to_index = codec::flag(r);
}

bool decode_table(Reader& r, Table* t, const Table* before, std::uint32_t depth);

void decode_rules(Reader& r, Table* t, std::uint32_t depth) {
  t->purpose = codec::number(r, Purpose::retired);
  t->side = r.u32();
  for (Column& c : t->columns) c.auto_increment = codec::flag(r);
  t->foreign.resize(codec::count(r, limits::kConstraintsMax, 18));
  for (ForeignKey& k : t->foreign) {
    k = {codec::text(r),
         decode_numbers(r),
         codec::text(r),
         decode_names(r),
         codec::number(r, Action::set_null),
         codec::number(r, Action::set_null)};
  }
  t->children = decode_names(r);
  t->checks.resize(codec::count(r, limits::kConstraintsMax, 12));
  for (Check& c : t->checks) c = {codec::text(r), codec::text(r), decode_numbers(r)};
  t->balance = codec::number(r, Balance::ra_by_node);
  t->fully_replicated = codec::flag(r);
  t->copies = codec::decode_tables(r, limits::kGroupsMax);
  t->alteration.phase = codec::number(r, Phase::switched);
  t->alteration.tables = codec::decode_tables(r, limits::kTablesMax);
  t->rules_view = r.u64();
  t->since = r.u64();
  for (Definition* d : {&t->alteration.target, &t->former}) {
    if (!codec::flag(r)) continue;
    Table inner;
    if (depth == limits::kFormerVersionsKept || !decode_table(r, &inner, nullptr, depth + 1) || check_definition(inner))
      return r.fail();
    *d = Definition(std::move(inner));
  }
}

bool decode_table(Reader& r, Table* t, const Table* before, std::uint32_t depth) {
  Table v;
  const std::uint8_t format = r.u8();
  if (format < codec::kFormat || format > kFormatOfFullText) r.fail();
  v.id = r.u32();
  v.name = codec::text(r, limits::kMetaTextBytesMax);
  v.columns.resize(codec::count(r, UINT16_MAX, 13));
  for (Column& c : v.columns) {
    if (r.bad()) return false;
    decode_column(r, &c);
  }
  v.primary_key = decode_numbers(r);
  v.distribution_key = decode_numbers(r);
  decode(r, &v.distribution, before == nullptr ? nullptr : &before->distribution);
  decode_creation(r, &v);
  if (format >= kFormatOfIndexes) decode_indexes(r, &v);
  if (format >= kFormatOfChanges) decode_changes(r, &v);
  if (format >= kFormatOfRules) decode_rules(r, &v, depth);
  if (format >= kFormatOfRevisions) v.revision = r.u32();
  if (format >= kFormatOfDetails) decode_details(r, &v);
  if (format >= kFormatOfFullText) decode_fulltext(r, &v);
  if (!r.bad() && format != format_of(v)) r.fail();  // one form only
  if (r.bad()) return false;
  settle_index_ids(&v);
  *t = std::move(v);
  return true;
}

}  // namespace

namespace codec {

void encode_tables(Writer& w, const std::vector<TableId>& ids) {
  count(w, ids.size());
  for (const TableId t : ids) w.u32(t);
}

std::vector<TableId> decode_tables(Reader& r, std::size_t max) {
  std::vector<TableId> ids(count(r, max, sizeof(TableId)));
  for (TableId& t : ids) t = r.u32();
  return ids;
}

void encode(Writer& w, const Column& c) {
  encode_column(w, c);
  encode_more(w, c);
}

void decode(Reader& r, Column* c) {
  decode_column(r, c);
  decode_more(r, c);
}

void encode(Writer& w, const OrderedIndex& i) {
  w.bytes32(i.name);
  count(w, i.parts.size());
  for (const OrderedIndex::Part& p : i.parts) {
    w.u16(p.column);
    encode_flags(w, p.descending, p.prefix != 0);
    if (p.prefix != 0) w.u16(p.prefix);
  }
  w.u64(i.id & ~OrderedIndex::kByKey);
  encode_flags(w, i.ready, i.has_directory());
  if (i.has_directory()) w.u32(i.directory);
}

void decode(Reader& r, OrderedIndex* i) {
  i->name = text(r);
  i->parts.resize(count(r, limits::kKeyColumnsMax, 3));
  for (OrderedIndex::Part& p : i->parts) {
    p.column = r.u16();
    if (!decode_flags(r, &p.descending)) continue;
    p.prefix = r.u16();
    if (p.prefix == 0) r.fail();
  }
  i->id = r.u64();
  if (i->ends_with_key()) r.fail();  // one form only
  i->global = decode_flags(r, &i->ready);
  i->directory = i->global ? r.u32() : 0;
}

}  // namespace codec

void encode(Writer& w, const Table& t, const Table* before) {
  const std::uint8_t format = format_of(t);
  w.u8(format);
  w.u32(t.id);
  w.bytes32(t.name);
  codec::count(w, t.columns.size());
  for (const Column& c : t.columns) encode_column(w, c);
  encode(w, t.primary_key);
  encode(w, t.distribution_key);
  encode(w, t.distribution, before == nullptr ? nullptr : &before->distribution);
  w.u64(t.created | static_cast<std::uint64_t>(t.ties) << kTiesShift);
  if (format == codec::kFormat) return;
  codec::count(w, t.unique.size());
  for (const UniqueIndex& i : t.unique) {
    w.bytes32(i.name);
    encode(w, i.columns);
    w.u32(i.table);
  }
  w.u32(t.owner);
  if (format == kFormatOfIndexes) return;
  codec::count(w, t.ordered.size());
  for (const OrderedIndex& i : t.ordered) codec::encode(w, i);
  w.u16(t.added);
  for (const Column& c : t.columns) encode_more(w, c);
  if (format >= kFormatOfRules) encode_rules(w, t);
  if (format >= kFormatOfRevisions) w.u32(t.revision);
  if (format >= kFormatOfDetails) encode_details(w, t);
  if (format >= kFormatOfFullText) encode_fulltext(w, t);
}

bool decode(Reader& r, Table* t, const Table* before) { return decode_table(r, t, before, 0); }

}  // namespace ndb::meta
