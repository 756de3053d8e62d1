#include <algorithm>

#include "base/text.h"
#include "meta/check_definition.h"
#include "meta/listed.h"
#include "meta/names.h"

namespace ndb::meta {

namespace definition {
namespace {

// Empty = fine.
std::string wrong_column(const Column& c) {
  if (auto wrong = wrong_collation(c); !wrong.empty()) return wrong;
  switch (c.type) {
    case Type::character:
    case Type::binary:
      if (c.length < 1 || declared_length(c) > 255) return "takes a length of 1 to 255 bytes";
      break;
    case Type::varchar:
    case Type::varbinary:
      if (c.length < 1 || c.length > limits::kRowBytesMax) {
        return fmt::format("takes a length of 1 to {} bytes", limits::kRowBytesMax);
      }
      break;
    case Type::bit:
      if (c.length < 1 || c.length > 64) return "takes a length of 1 to 64 bits";
      break;
    case Type::decimal:
      if (c.precision < 1 || c.precision > 65) return "takes a precision of 1 to 65 digits";
      if (c.scale > limits::kScaleMax || c.scale > c.precision)
        return fmt::format("takes a scale of at most {} and of at most its precision", limits::kScaleMax);
      break;
    case Type::time:
    case Type::datetime:
    case Type::timestamp:
      if (c.scale > 6) return "takes at most 6 fractional digits";
      break;
    default:
      break;
  }
  if (c.default_value && c.default_value->size() > limits::kMetaTextBytesMax) return "has too long a default";
  return {};
}

std::string wrong_members(const Column& c) {
  const bool set = c.domain == Domain::set;
  const std::size_t most = set ? kSetMembersMax : kEnumMembersMax;
  if (c.type != Type::varchar) return "is stored as varchar";
  if (c.members.empty() || c.members.size() > most) return fmt::format("takes 1 to {} members", most);
  std::size_t longest = 0;
  for (const std::string& member : c.members) {
    if (member.size() > kCommentBytesMax || member.ends_with(' '))
      return "has a member that is too long or ends with a blank";
    if (set && (member.empty() || member.find(',') != std::string::npos))
      return "takes no member that is empty or has a comma";
    longest = set ? longest + (longest != 0) + member.size() : std::max(longest, member.size());
  }
  return declared_length(c) == std::max<std::size_t>(longest, 1) ? "" : "has another length than its longest value";
}

// Empty = fine.
std::string wrong_details(const Column& c) {
  constexpr std::uint32_t kSizes[] = {0, UINT8_MAX, UINT16_MAX, (1u << 24) - 1};
  const bool listed = c.domain == Domain::enumeration || c.domain == Domain::set;
  if (const std::string wrong = listed ? wrong_members(c) : ""; !wrong.empty())
    return fmt::format("{} {}", kDomains[static_cast<int>(c.domain)], wrong);
  if (!listed && !c.members.empty()) return "only ENUM and SET have members";
  if (c.domain == Domain::json && (c.type != Type::text || c.collation != Collation::none || c.size_limit != 0))
    return "json is stored as text without a collation or a size";
  if (std::ranges::count(kSizes, c.size_limit) == 0 || (c.size_limit != 0 && !is_long(c.type)))
    return "only TEXT and BLOB have a size limit: 255, 65535 or 16777215";
  if (c.now_on_update && c.type != Type::datetime && c.type != Type::timestamp)
    return "ON UPDATE CURRENT_TIMESTAMP needs a DATETIME or TIMESTAMP";
  return c.comment.size() > kCommentBytesMax ? fmt::format("a comment takes at most {} bytes", kCommentBytesMax) : "";
}

// A hidden key is generated, or numbered as in NDB. The hidden tables of a table repeat it in other roles.
Failure check_details(const Table& t) {
  if (t.comment.size() > kCommentBytesMax)
    return bad(fmt::format("a comment takes at most {} bytes", kCommentBytesMax));
  if (std::max(t.server_image.size(), t.server_rule.size()) > limits::kMetaTextBytesMax)
    return bad("the SQL server's definition is too long");
  if (t.first_number > INT64_MAX) return bad("the first AUTO_INCREMENT number must be below 2^63");
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const Column& c = t.columns[i];
    std::string wrong = wrong_details(c);
    const bool generated = c.type == Type::binary && c.length == kHiddenKeyBytes;
    const bool numbered = c.type == Type::ubigint && c.auto_increment;
    if (c.hidden && t.owner == 0 &&
        (t.hidden_key() != static_cast<int>(i) || t.columns.size() == 1 || !(generated || numbered)))
      wrong = "only the key of a table that was defined without one is hidden";
    if (c.now_on_update && std::ranges::count(t.primary_key, i) != 0)
      wrong = "a column of the primary key cannot change ON UPDATE";
    if (!wrong.empty()) return bad(fmt::format("column \"{}\": {}", c.name, wrong));
  }
  return {};
}

// Columns that were added later, and what older rows have in them.
Failure check_added(const Table& t) {
  if (t.added >= t.columns.size()) return bad("all columns of a table cannot have been added later");
  const std::size_t first = t.columns.size() - t.added;
  for (const std::uint16_t c : t.primary_key) {
    if (c >= first)
      return bad(fmt::format("column \"{}\" was added later and cannot be in the key", t.columns[c].name));
  }
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const Column& c = t.columns[i];
    if (c.old_rows && i < first) return bad(fmt::format("column \"{}\" is as old as the table", c.name));
    if (i >= first && !c.nullable && !c.old_rows) {
      return bad(fmt::format("column \"{}\" is not null: it needs a default, for the rows that are there", c.name));
    }
    const bool time =
        c.type == Type::date || c.type == Type::time || c.type == Type::datetime || c.type == Type::timestamp;
    if (c.now_by_default && (!time || c.default_value)) {
      return bad(fmt::format("column \"{}\" of type {} cannot have the time as its default", c.name, name_of(c.type)));
    }
  }
  return {};
}

Failure check_constraints(const Table& t) {
  if (std::max(t.foreign.size(), t.checks.size()) > limits::kConstraintsMax)
    return bad(fmt::format("a table takes at most {0} foreign keys and {0} checks", limits::kConstraintsMax));
  std::vector<std::string> names;
  const auto check = [&](const auto& c) -> Failure {
    if (auto wrong = wrong_name(c.name); !wrong.empty()) return bad("the name of a constraint " + wrong);
    if (std::ranges::any_of(names, [&](const std::string& n) { return same_name(n, c.name); }))
      return bad(fmt::format("two constraints have the name \"{}\"", c.name));
    names.push_back(c.name);
    if (std::ranges::all_of(c.columns, [&](std::uint16_t n) { return n < t.columns.size(); })) return {};
    return bad(fmt::format("constraint \"{}\" names a column that does not exist", c.name));
  };
  for (const Check& c : t.checks) {
    if (auto f = check(c)) return f;
    if (c.expression.size() > limits::kMetaTextBytesMax) return bad("check \"" + c.name + "\" is too long");
  }
  for (const ForeignKey& k : t.foreign) {
    if (auto f = check(k)) return f;
    for (const std::uint16_t n : k.columns) {
      if (t.columns[n].nullable || (k.on_delete != Action::set_null && k.on_update != Action::set_null)) continue;
      return bad(
          fmt::format("foreign key \"{}\" sets column \"{}\" to null, which is NOT NULL", k.name, t.columns[n].name));
    }
  }
  int counters = 0;
  for (const Column& c : t.columns) {
    if (c.auto_increment && (!is_integer(c.type) || c.default_value || ++counters > 1))
      return bad(fmt::format("column \"{}\": AUTO_INCREMENT takes one integer column without a default", c.name));
  }
  return {};
}

}  // namespace

Failure check_columns(const Table& t) {
  if (t.columns.empty() || t.columns.size() > limits::kColumnsMax) {
    return bad(
        fmt::format("a table takes 1 to {} columns, \"{}\" has {}", limits::kColumnsMax, t.name, t.columns.size()));
  }
  std::vector<std::string> names;
  std::uint64_t row_bytes = (t.columns.size() + 7) / 8;
  for (const Column& c : t.columns) {
    if (auto wrong = wrong_name(c.name); !wrong.empty()) {
      return bad(fmt::format("the name of column {} {}", names.size() + 1, wrong));
    }
    if (auto wrong = wrong_column(c); !wrong.empty()) {
      return bad(fmt::format("column \"{}\": {} {}", c.name, name_of(c.type), wrong));
    }
    names.push_back(lowered(c.name));
    row_bytes += c.characters != 0 ? counted_bytes(c) + 2 : bytes_max(c);
  }
  std::sort(names.begin(), names.end());
  if (auto twice = std::adjacent_find(names.begin(), names.end()); twice != names.end()) {
    return bad(fmt::format("two columns have the name \"{}\"", *twice));
  }
  if (row_bytes > limits::kRowBytesMax) {
    return bad(fmt::format("a row could take {} bytes, more than {}; use text or blob for long values", row_bytes,
                           limits::kRowBytesMax));
  }
  return {};
}

}  // namespace definition

Failure check_definition(const Table& t) {
  using namespace definition;
  if (auto wrong = wrong_table_name(t); !wrong.empty()) return bad("the name of the table " + wrong);
  if (auto f = check_columns(t)) return f;
  if (auto f = check_keys(t)) return f;
  if (auto f = check_constraints(t)) return f;
  if (auto f = check_details(t)) return f;
  return check_added(t);
}

}  // namespace ndb::meta
