#include "meta/databases.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "meta/catalog.h"
#include "meta/codec/codec.h"
#include "meta/names.h"
#include "meta/old_levels.h"

namespace ndb::meta {

namespace {

bool name_precedes(std::string_view a, std::string_view b) {
  return std::ranges::lexicographical_compare(a, b, {}, lower, lower);
}

std::string in_double_quotes(std::string_view name) {
  std::string out = "\"";
  for (const char ch : name) out.append(ch == '"' ? 2 : 1, ch);
  return out + "\"";
}

}  // namespace

void set_default_collation(Database* d, Collation c) {
  d->collation = is_recent(c) ? Collation::none : c;
  if (is_recent(c)) d->details.server_collation = name_of(c);
}

Collation default_collation(const Database& d) {
  if (d.collation != Collation::none || d.details.server_collation.empty()) return d.collation;
  const auto found = collation_named(d.details.server_collation);
  return found && found->warning.empty() ? found->collation : Collation::none;
}

Database at_level(Database d, std::uint8_t feature_level) {
  if (feature_level < kLevelWithDatabaseDetails) d.details = {};
  return d;
}

// SQL servers copy both into a file of options, one to a line.
std::string wrong_details(const DatabaseDetails& details) {
  const std::string name = lowered(details.server_collation);
  if (name.size() > kNameCharactersMax || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != name.npos)
    return "the server's collation is not a name";
  if (details.comment == storable_comment(details.comment)) return {};
  return fmt::format("the comment of a database is one line of at most {} bytes of UTF-8",
                     DatabaseDetails::kCommentBytesMax);
}

std::string storable_comment(std::string_view comment) {
  std::string line;
  while (!comment.empty()) {
    const std::size_t bytes = code_point_bytes(comment);
    if (bytes == 0 || line.size() + bytes > DatabaseDetails::kCommentBytesMax) break;
    line += static_cast<unsigned char>(comment.front()) < ' ' ? " " : comment.substr(0, bytes);
    comment.remove_prefix(bytes);
  }
  return line;
}

const std::vector<Database>& Databases::all() const {
  static const std::vector<Database> none;
  return all_ ? *all_ : none;
}

const Database* Databases::find(std::string_view name) const {
  const auto d = std::ranges::lower_bound(all(), name, name_precedes, &Database::name);
  return d != all().end() && same_name(d->name, name) ? &*d : nullptr;
}

const Database* Databases::in_front_of(std::string_view name) const {
  const Database* longest = nullptr;
  for (std::size_t dot = name.find('.'); dot != name.npos && dot + 1 < name.size(); dot = name.find('.', dot + 1)) {
    if (const Database* d = find(name.substr(0, dot))) longest = d;
  }
  return longest;
}

void Databases::put(Database d) {
  std::vector<Database> next = all();
  auto at = std::ranges::lower_bound(next, d.name, name_precedes, &Database::name);
  if (at == next.end() || !same_name(at->name, d.name)) at = next.emplace(at);
  *at = std::move(d);
  all_ = std::make_shared<const std::vector<Database>>(std::move(next));
}

void Databases::erase(std::string_view name) {
  std::vector<Database> next = all();
  std::erase_if(next, [&](const Database& d) { return same_name(d.name, name); });
  all_ = std::make_shared<const std::vector<Database>>(std::move(next));
}

void encode(Writer& w, const Database& d) {
  w.bytes32(d.name);
  w.put(d.collation);
  codec::flags(w, d.dropping, d.details.any());
  if (!d.details.any()) return;
  w.bytes32(d.details.server_collation);
  w.bytes32(d.details.comment);
}

void decode(Reader& r, Database* d) {
  d->name = codec::text(r);
  d->collation = codec::number(r, kLastCollation);
  bool detailed = false;
  codec::flags(r, &d->dropping, &detailed);
  d->details = detailed ? DatabaseDetails{codec::text(r), codec::text(r)} : DatabaseDetails{};
  if (detailed != d->details.any() || !wrong_details(d->details).empty()) r.fail();
}

void encode(Writer& w, const Databases& databases) {
  codec::count(w, databases.all().size());
  for (const Database& d : databases.all()) encode(w, d);
}

void decode(Reader& r, Databases* databases) {
  std::vector<Database> all(codec::count(r, Databases::kMax, 7));
  for (std::size_t i = 0; i < all.size() && !r.bad(); i++) {
    decode(r, &all[i]);
    if (!wrong_name(all[i].name).empty() || (i > 0 && !name_precedes(all[i - 1].name, all[i].name))) r.fail();
  }
  if (!r.bad()) databases->all_ = std::make_shared<const std::vector<Database>>(std::move(all));
}

std::vector<const Table*> tables_in(const Catalog& c, std::string_view database) {
  std::vector<const Table*> tables;
  for (const auto& [id, t] : c.tables) {
    if (t->owner == 0 && same_name(t->database, database)) tables.push_back(t.get());
  }
  return tables;
}

void place_by_name(const Databases& databases, std::string_view name, Table* t) {
  const Database* d = databases.in_front_of(name);
  d == nullptr ? place(t, "", name) : place(t, d->name, name.substr(d->name.size() + 1));
}

std::string written_name(const Catalog& c, const std::string& table, std::string_view current) {
  const Table* t = c.table(table);
  if (t == nullptr) return in_double_quotes(table);
  std::string own = in_double_quotes(own_name(*t));
  if (same_name(t->database, current)) return own;
  if (current.empty() && !t->local_name.empty()) return in_double_quotes(t->name);
  return in_double_quotes(t->database.empty() ? kDefaultDatabase : t->database) + "." + own;
}

}  // namespace ndb::meta
