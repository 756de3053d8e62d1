#include "create_statement.h"

#include "binding.h"
#include "foreign_keys.h"

namespace ndb::mariadb {
namespace {

std::string string_literal(std::string_view text) {
  std::string literal = "'";
  for (const char c : text)
    literal += c == '\0' ? "\\0" : c == '\'' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return literal + "'";
}

// A column without a collation holds bytes that are usually UTF-8, and its length counts them.
class TypeWriter {
 public:
  explicit TypeWriter(const meta::Table& t) {
    std::uint64_t row_bytes = 0;
    for (const meta::Column& c : t.columns)
      row_bytes += c.collation == meta::Collation::none ? std::uint64_t{4} * c.length : c.length;
    wide_ = row_bytes > 60'000;
    const auto note = [&](const std::vector<std::uint16_t>& columns) {
      std::uint64_t bytes = 0;
      for (const std::uint16_t c : columns) bytes += std::uint64_t{4} * bytes_max(t.columns[c]);
      if (bytes > MAX_KEY_LENGTH) binary_.insert(binary_.end(), columns.begin(), columns.end());
    };
    note(t.primary_key);
    for (const meta::UniqueIndex& u : t.unique) note(u.columns);
    for (const meta::OrderedIndex& i : t.ordered) {
      std::vector<std::uint16_t> columns;
      for (const meta::OrderedIndex::Part& p : i.parts) columns.push_back(p.column);
      note(columns);
    }
  }

  std::string type_of(const meta::Column& c, std::uint16_t number) const {
    using meta::Type;
    const std::string size = c.size_limit == 0            ? "long"
                             : c.size_limit <= UINT8_MAX  ? "tiny"
                             : c.size_limit <= UINT16_MAX ? ""
                                                          : "medium";
    if (c.domain == meta::Domain::json) return "json";
    if (!c.members.empty()) {
      std::string list;
      for (const std::string& member : c.members) list += (list.empty() ? "" : ",") + string_literal(member);
      return fmt::format("{}({}){}", c.domain == meta::Domain::set ? "set" : "enum", list, collation_of(c));
    }
    switch (c.type) {
      case Type::character:
      case Type::varchar:
        if (c.collation == meta::Collation::none && c.type == Type::varchar &&
            (std::ranges::count(binary_, number) != 0 || (wide_ && c.length > UINT8_MAX)))
          return fmt::format("varbinary({})", c.length);
        return fmt::format("{}({}){}", name_of(c.type), declared_length(c), collation_of(c));
      case Type::binary:
      case Type::varbinary:
      case Type::bit:
        return fmt::format("{}({})", name_of(c.type), c.length);
      case Type::decimal:
        return fmt::format("decimal({},{})", c.precision, c.scale);
      case Type::time:
      case Type::datetime:
      case Type::timestamp:
        return fmt::format("{}({})", name_of(c.type), c.scale);
      case Type::text:
        return size + "text" + collation_of(c);
      case Type::blob:
        return size + "blob";
      default:
        return name_of(c.type);
    }
  }

 private:
  static std::string collation_of(const meta::Column& c) {
    if (c.collation != meta::Collation::none) return fmt::format(" COLLATE {}", name_of(c.collation));
    return c.type == meta::Type::character ? " COLLATE utf8mb4_bin" : " COLLATE utf8mb4_nopad_bin";
  }

  bool wide_ = false;                  // with four bytes a character, the row would be too long for MariaDB
  std::vector<std::uint16_t> binary_;  // the same for the keys of these columns
};

std::string default_clause(const meta::Column& c) {
  if (c.now_by_default) return fmt::format(" DEFAULT current_timestamp({})", c.scale);
  if (!c.default_value) return "";
  if (c.type == meta::Type::bit) return " DEFAULT " + *c.default_value;
  if (!is_binary(c.type) || c.default_value->empty()) return " DEFAULT " + string_literal(*c.default_value);
  std::string text = " DEFAULT 0x";
  put_hex_digits(*c.default_value, &text);
  return text;
}

std::string part_list(const meta::Table& t, const std::vector<meta::OrderedIndex::Part>& parts) {
  std::string list;
  for (const meta::OrderedIndex::Part& p : parts) {
    list += (list.empty() ? "(" : ",") + quoted_name(t.columns[p.column].name);
    list += (p.prefix == 0 ? "" : fmt::format("({})", p.prefix)) + (p.descending ? " DESC" : "");
  }
  return list + ")";
}

// Without an ordered index beside it, it finds rows only by all its columns.
std::string unique_parts(const meta::Table& t, const meta::UniqueIndex& key) {
  for (const meta::OrderedIndex& i : t.ordered) {
    if (i.ready && same_name(i.name, order_name(key.name))) return part_list(t, i.parts);
  }
  std::vector<meta::OrderedIndex::Part> parts;
  for (std::size_t i = 0; i < key.columns.size(); i++)
    parts.push_back({key.columns[i], false, key.prefixes.empty() ? std::uint16_t{0} : key.prefixes[i]});
  return part_list(t, parts) + " USING HASH";
}

bool is_in_a_key(const meta::Table& t, std::uint16_t column) {
  const auto in_unique = [&](const meta::UniqueIndex& u) { return std::ranges::count(u.columns, column) != 0; };
  const auto leads = [&](const meta::OrderedIndex& i) { return i.ready && i.parts.front().column == column; };
  return std::ranges::count(t.primary_key, column) != 0 || std::ranges::any_of(t.unique, in_unique) ||
         std::ranges::any_of(t.ordered, leads);
}

}  // namespace

std::string create_statement(const meta::Table& t) {
  const TypeWriter types(t);
  std::string items;
  const auto add = [&](const std::string& item) { items += (items.empty() ? "" : ", ") + item; };
  const auto count = static_cast<std::uint16_t>(t.columns.size());
  for (std::uint16_t n = 0; n < count; n++) {
    const meta::Column& c = t.columns[n];
    if (c.hidden) continue;
    add(fmt::format("{} {} {}NULL{}{}{} COMMENT {}", quoted_name(c.name), types.type_of(c, n), c.nullable ? "" : "NOT ",
                    default_clause(c), c.now_on_update ? fmt::format(" ON UPDATE current_timestamp({})", c.scale) : "",
                    c.auto_increment && is_in_a_key(t, n) ? " AUTO_INCREMENT" : "", string_literal(c.comment)));
    if (c.storage != meta::Storage::as_table)
      items += c.storage == meta::Storage::disk ? " `STORAGE`=DISK" : " `STORAGE`=MEMORY";
  }
  if (t.hidden_key() < 0) add("PRIMARY KEY " + unique_parts(t, {"PRIMARY", t.primary_key}));
  for (const meta::UniqueIndex& u : t.unique) {
    const bool primary = u.name == "PRIMARY" && t.hidden_key() >= 0;
    add((primary ? "PRIMARY KEY " : "UNIQUE KEY " + quoted_name(u.name) + " ") + unique_parts(t, u));
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    if (i.ready && !i.name.ends_with(kOrderSuffix)) add("KEY " + quoted_name(i.name) + " " + part_list(t, i.parts));
  }
  return fmt::format("CREATE TABLE t ({}) COLLATE={} COMMENT={}", items,
                     t.collation == meta::Collation::none ? "utf8mb4_general_ci" : name_of(t.collation),
                     string_literal(t.comment));
}

}  // namespace ndb::mariadb
