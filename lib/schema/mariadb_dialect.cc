#include "schema/mariadb_dialect.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/index_comment.h"
#include "schema/key_order.h"
#include "store/calendar.h"
#include "store/text.h"

namespace ndb::schema {
namespace {

constexpr std::uint64_t kRecordBytesMax = 65535, kMariadbKeyBytesMax = 3072;

std::string_view utf8mb3_front(std::string_view text, std::size_t characters) {
  std::size_t end = 0;
  for (; characters > 0 && end < text.size(); characters--) {
    const std::size_t bytes = code_point_bytes(text.substr(end));
    if (bytes == 0 || bytes > 3) break;
    end += bytes;
  }
  return text.substr(0, end);
}

// Images of tables hold the substitutes, so these must never change.
std::string acceptable_name(const std::string& name) {
  constexpr std::size_t kCharactersMax = 64, kKeptCharacters = 55;
  if (utf8mb3_front(name, kCharactersMax) == name && !same_name(name, kPrimaryKey)) return name;
  return fmt::format("{}_{:08x}", utf8mb3_front(name, kKeptCharacters), static_cast<std::uint32_t>(block_hash(name)));
}

// MariaDB reads the statement as utf8mb3. Only a column in utf8mb4 can have other text, and it takes that as bytes.
std::string text_literal(std::string_view text) {
  return utf8mb3_front(text, text.size()) == text ? string_literal(text) : hex_literal(text);
}

// A column without a collation holds bytes that are usually UTF-8, and its length counts them.
class TypeWriter {
 public:
  explicit TypeWriter(const meta::Table& t) {
    std::uint64_t string_bytes = 0;
    for (const meta::Column& c : t.columns)
      string_bytes += c.collation == meta::Collation::none ? std::uint64_t{4} * c.length : c.length;
    if (string_bytes > 60'000) text_length_max_ = UINT8_MAX;
    while (text_length_max_ > 0 && row_bytes(t) > kRecordBytesMax) text_length_max_ /= 2;
    const auto note = [&](const std::vector<std::uint16_t>& columns) {
      std::uint64_t bytes = 0;
      for (const std::uint16_t c : columns) bytes += std::uint64_t{4} * bytes_max(t.columns[c]);
      if (bytes > kMariadbKeyBytesMax) binary_.insert(binary_.end(), columns.begin(), columns.end());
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
      for (const std::string& member : c.members) list += (list.empty() ? "" : ",") + text_literal(member);
      return fmt::format("{}({}){}", c.domain == meta::Domain::set ? "set" : "enum", list, collation_of(c));
    }
    switch (c.type) {
      case Type::character:
      case Type::varchar:
        if (c.collation == meta::Collation::none && c.type == Type::varchar &&
            (std::ranges::count(binary_, number) != 0 || c.length > text_length_max_))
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
  std::uint64_t row_bytes(const meta::Table& t) const {
    std::uint64_t bytes = 0;
    for (const meta::Column& c : t.columns) {
      const bool is_text =
          c.type == meta::Type::character || (c.type == meta::Type::varchar && c.length <= text_length_max_);
      bytes += is_text && c.collation == meta::Collation::none ? 4 * c.length + 2
               : is_long(c.type)                               ? 12
                                                               : counted_bytes(c);
    }
    return bytes + (t.columns.size() + 7) / 8;
  }

  static std::string collation_of(const meta::Column& c) {
    if (c.collation != meta::Collation::none) return fmt::format(" COLLATE {}", name_of(c.collation));
    return c.type == meta::Type::character ? " COLLATE utf8mb4_bin" : " COLLATE utf8mb4_nopad_bin";
  }

  std::uint32_t text_length_max_ = UINT32_MAX;  // with four bytes a character, longer ones would overfill MariaDB's row
  std::vector<std::uint16_t> binary_;           // the same for the keys of these columns
};

// An invalid constant would keep the table from opening. This expression fails only the inserts that need it.
std::string invalid_default(std::string_view text) { return "if(now(), " + text_literal(text) + ", NULL)"; }

// ALTER TABLE rounds a FLOAT's constant default to six digits, but keeps an expression.
std::string float_default(double value) {
  const bool survives = std::strtof(fmt::format("{:.5e}", value).c_str(), nullptr) == static_cast<float>(value);
  return survives ? fmt::format("{:.17e}", value) : fmt::format("({:.17e} * 1)", value);
}

// The catalog has a default as its user wrote it, and MariaDB would read or round some of these texts differently.
std::string default_literal(const meta::Column& c, const std::string& written) {
  using meta::Type;
  store::Value value;
  std::string scratch, text, stored(store::is_variable(c) ? 0 : store::stored_bytes(c), '\0');
  const bool valid = store::value_from_text(c, written, &value, &scratch) == Error::ok &&
                     (store::is_variable(c) ? is_long(c.type) || c.characters != 0 || value.bytes.size() <= c.length
                                            : store::to_stored(c, value, stored.data()) == Error::ok);
  if (!valid || (c.type == Type::timestamp && value.i / store::kSecondUs > INT32_MAX)) return invalid_default(written);
  if (c.type == Type::timestamp && value.i <= 0) return "0";
  if (c.type == Type::float32) return float_default(value.d);
  if (c.type == Type::float64) return fmt::format("{:.17e}", value.d);
  store::value_to_text(c, value, &text);
  if (c.type == Type::bit || c.type == Type::year) return text;
  return is_binary(c.type) && !text.empty() ? hex_literal(text) : text_literal(text);
}

std::string default_clause(const meta::Table& t, const meta::Column& c) {
  if (c.default_value) return " DEFAULT " + default_literal(c, *c.default_value);
  // Without a default, discovery would give this column ON UPDATE CURRENT_TIMESTAMP, whatever the settings say.
  const bool promoted = c.type == meta::Type::timestamp && !c.nullable && !c.now_on_update &&
                        &c == &*std::ranges::find(t.columns, c.type, &meta::Column::type);
  if (!c.now_by_default) return promoted ? " DEFAULT " + invalid_default("no default") : "";
  if (c.type == meta::Type::date) return " DEFAULT curdate()";
  return fmt::format(" DEFAULT {}({})", c.type == meta::Type::time ? "curtime" : "current_timestamp", c.scale);
}

std::vector<meta::OrderedIndex::Part> parts_of(const std::vector<std::uint16_t>& columns,
                                               const std::vector<std::uint16_t>& prefixes = {}) {
  std::vector<meta::OrderedIndex::Part> parts;
  parts.reserve(columns.size());
  for (std::size_t i = 0; i < columns.size(); i++)
    parts.push_back({columns[i], false, prefixes.empty() ? std::uint16_t{0} : prefixes[i]});
  return parts;
}

bool is_in_a_key(const meta::Table& t, std::uint16_t column) {
  const auto in_unique = [&](const meta::UniqueIndex& u) { return std::ranges::count(u.columns, column) != 0; };
  const auto leads = [&](const meta::OrderedIndex& i) {
    return i.ready && !is_internal(i) && i.parts.front().column == column;
  };
  return std::ranges::count(t.primary_key, column) != 0 || std::ranges::any_of(t.unique, in_unique) ||
         std::ranges::any_of(t.ordered, leads);
}

std::string name_list(const std::vector<std::string>& names) {
  std::string list;
  for (const std::string& name : names) list += (list.empty() ? "(" : ", ") + quoted_name(name);
  return list + ")";
}

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string text = "`";
  for (const char c : name) text.append(c == '`' ? 2 : 1, c);
  return text + "`";
}

std::string string_literal(std::string_view text) {
  std::string literal = "'";
  for (const char c : text)
    literal += c == '\0' ? "\\0" : c == '\'' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return literal + "'";
}

std::string hex_literal(Bytes bytes) {
  std::string literal = "X'";
  put_hex_digits(bytes, &literal);
  return literal + "'";
}

std::string shown_name(const meta::OrderedIndex& index) { return acceptable_name(index.name); }

std::string shown_name(const meta::Table& t, const meta::UniqueIndex& key) {
  const auto is_nullable = [&](std::uint16_t column) { return t.columns[column].nullable; };
  const bool may_be_primary = t.hidden_key() >= 0 ? std::ranges::none_of(key.columns, is_nullable) : key.table == 0;
  return key.name == kPrimaryKey && may_be_primary ? key.name : acceptable_name(key.name);
}

std::string column_clause(const meta::Table& t, std::uint16_t column) {
  const meta::Column& c = t.columns[column];
  return fmt::format("{} {} {}NULL{}{}{} COMMENT {}", quoted_name(c.name), TypeWriter(t).type_of(c, column),
                     c.nullable ? "" : "NOT ", default_clause(t, c),
                     c.now_on_update ? fmt::format(" ON UPDATE current_timestamp({})", c.scale) : "",
                     c.auto_increment && is_in_a_key(t, column) ? " AUTO_INCREMENT" : "", string_literal(c.comment));
}

std::string table_options(const meta::Table& t) {
  return fmt::format("COLLATE={} COMMENT={}",
                     t.collation == meta::Collation::none ? "utf8mb4_general_ci" : name_of(t.collation),
                     string_literal(t.comment));
}

std::string KeyClause::text(const meta::Table& t, std::string_view after_kind) const {
  std::string list;
  for (const meta::OrderedIndex::Part& p : parts) {
    list += (list.empty() ? "" : ",") + quoted_name(t.columns[p.column].name);
    list += (p.prefix == 0 ? "" : fmt::format("({})", p.prefix)) + (p.descending ? " DESC" : "");
  }
  const std::string comment = comment_of_index(t, name, global);
  return fmt::format("{}{} {}({}){}", kind, after_kind, name == kPrimaryKey ? "" : quoted_name(name) + " ", list,
                     comment.empty() ? "" : " COMMENT " + string_literal(comment));
}

std::vector<KeyClause> key_clauses(const meta::Table& t) {
  std::vector<KeyClause> clauses;
  std::vector<const meta::OrderedIndex*> of_keys;
  for (const meta::UniqueIndex& key : keys_of(t)) {
    const std::string name = shown_name(t, key);
    const meta::OrderedIndex* order = of_keys.emplace_back(key_order(t, key));
    const bool hashed = order == nullptr || !order->ready;
    clauses.push_back({name == kPrimaryKey ? "PRIMARY KEY" : "UNIQUE KEY", name,
                       hashed ? parts_of(key.columns, key.prefixes) : order->parts, hashed, !hashed && order->global});
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    const bool hidden = is_internal(i) || t.columns[i.parts.front().column].hidden;
    if (i.ready && !hidden && std::ranges::count(of_keys, &i) == 0)
      clauses.push_back({"KEY", shown_name(i), i.parts, false, i.global});
  }
  for (const meta::FullTextIndex& i : t.fulltext) clauses.push_back({"FULLTEXT KEY", i.name, parts_of(i.columns)});
  return clauses;
}

std::string foreign_key_clause(const meta::Table& child, const meta::ForeignKey& key, std::string_view parent,
                               std::string_view after_kind) {
  std::string text = fmt::format("CONSTRAINT {} FOREIGN KEY{} {} REFERENCES {} {}", quoted_name(key.name), after_kind,
                                 name_list(child.names(key.columns)), parent, name_list(key.parent_columns));
  for (const auto& [event, action] :
       {std::pair(" ON DELETE ", key.on_delete), std::pair(" ON UPDATE ", key.on_update)}) {
    if (action != meta::Action::restrict) text += event + std::string(meta::kActions[static_cast<int>(action)]);
  }
  return text;
}

}  // namespace ndb::schema
