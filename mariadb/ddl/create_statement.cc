#include "create_statement.h"

#include "foreign_keys.h"
#include "key_names.h"
#include "schema/key_order.h"
#include "store/calendar.h"
#include "store/text.h"

namespace ndb::mariadb {
namespace {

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

// MariaDB reads the statement as utf8mb3. Only a column in utf8mb4 can have other text, and it takes that as bytes.
std::string text_literal(std::string_view text) {
  const bool readable = Well_formed_prefix(system_charset_info, text.data(), text.size()).length() == text.size();
  return readable ? string_literal(text) : hex_literal(text);
}

// A column without a collation holds bytes that are usually UTF-8, and its length counts them.
class TypeWriter {
 public:
  explicit TypeWriter(const meta::Table& t) {
    std::uint64_t string_bytes = 0;
    for (const meta::Column& c : t.columns)
      string_bytes += c.collation == meta::Collation::none ? std::uint64_t{4} * c.length : c.length;
    if (string_bytes > 60'000) text_length_max_ = UINT8_MAX;
    while (text_length_max_ > 0 && row_bytes(t) > HA_MAX_REC_LENGTH) text_length_max_ /= 2;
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
  if (!valid || (c.type == Type::timestamp && value.i / store::kSecondUs > TIMESTAMP_MAX_VALUE))
    return invalid_default(written);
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

std::string part_list(const meta::Table& t, const std::vector<meta::OrderedIndex::Part>& parts) {
  std::string list;
  for (const meta::OrderedIndex::Part& p : parts) {
    list += (list.empty() ? "(" : ",") + quoted_name(t.columns[p.column].name);
    list += (p.prefix == 0 ? "" : fmt::format("({})", p.prefix)) + (p.descending ? " DESC" : "");
  }
  return list + ")";
}

// Without an ordered index beside it, it finds rows only by all its columns.
std::string unique_parts(const meta::Table& t, const meta::UniqueIndex& key, const meta::OrderedIndex* order) {
  if (order != nullptr && order->ready) return part_list(t, order->parts);
  std::vector<meta::OrderedIndex::Part> parts;
  for (std::size_t i = 0; i < key.columns.size(); i++)
    parts.push_back({key.columns[i], false, key.prefixes.empty() ? std::uint16_t{0} : key.prefixes[i]});
  return part_list(t, parts) + " USING HASH";
}

bool is_in_a_key(const meta::Table& t, std::uint16_t column) {
  const auto in_unique = [&](const meta::UniqueIndex& u) { return std::ranges::count(u.columns, column) != 0; };
  const auto leads = [&](const meta::OrderedIndex& i) {
    return i.ready && !schema::is_internal(i) && i.parts.front().column == column;
  };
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
                    default_clause(t, c),
                    c.now_on_update ? fmt::format(" ON UPDATE current_timestamp({})", c.scale) : "",
                    c.auto_increment && is_in_a_key(t, n) ? " AUTO_INCREMENT" : "", string_literal(c.comment)));
    if (c.storage != meta::Storage::as_table)
      items += c.storage == meta::Storage::disk ? " `STORAGE`=DISK" : " `STORAGE`=MEMORY";
  }
  std::vector<const meta::OrderedIndex*> of_keys;
  for (const meta::UniqueIndex& key : schema::keys_of(t)) {
    const std::string name = shown_name(t, key);
    add((name == schema::kPrimaryKey ? "PRIMARY KEY " : "UNIQUE KEY " + quoted_name(name) + " ") +
        unique_parts(t, key, of_keys.emplace_back(schema::key_order(t, key))));
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    const bool hidden = schema::is_internal(i) || t.columns[i.parts.front().column].hidden;
    if (i.ready && !hidden && std::ranges::count(of_keys, &i) == 0)
      add("KEY " + quoted_name(shown_name(i)) + " " + part_list(t, i.parts));
  }
  return fmt::format("CREATE TABLE t ({}) COLLATE={} COMMENT={}", items,
                     t.collation == meta::Collation::none ? "utf8mb4_general_ci" : name_of(t.collation),
                     string_literal(t.comment));
}

}  // namespace ndb::mariadb
