#include "sql/where_filter.h"

#include <array>

#include "sql/convert.h"
#include "store/filter.h"

namespace ndb::sql {

namespace {

using store::Compare;

// Each function reads one construct and writes its items. False: it cannot be part of a filter.
class WhereParser {
 public:
  WhereParser(sqlite3* db, const NamedTable& source, Phrase tokens) : db_(db), source_(source), tokens_(tokens) {}

  std::optional<WhereFilter> run() {
    if (!tokens_.empty() && (!disjunction(0) || at_ != tokens_.size())) return {};
    if (!store::Filter::parse(writer_.view(), source_.table.shape())) return {};
    result_.filter = writer_.view();
    return std::move(result_);
  }

 private:
  struct Operator {
    std::string_view sign;
    Compare op, mirrored;
  };

  bool take(std::string_view word) { return tokens_.is(at_, word) && ++at_ != 0; }

  bool disjunction(unsigned depth) {
    const auto first = static_cast<std::ptrdiff_t>(compared_.size());
    if (!conjunction(depth)) return false;
    while (take("OR")) {
      if (!conjunction(depth)) return false;
      writer_.op_or();
      result_.listed.insert(compared_.begin() + first, compared_.end());
    }
    return true;
  }

  bool conjunction(unsigned depth) {
    if (!negation(depth)) return false;
    while (take("AND")) {
      if (!negation(depth)) return false;
      writer_.op_and();
    }
    return true;
  }

  bool negation(unsigned depth) {
    if (depth > limits::kFilterDepthMax || compared_.size() > limits::kFilterItemsMax) return false;
    if (take("(")) return disjunction(depth + 1) && take(")");
    if (!take("NOT")) return predicate();
    const bool known = negation(depth + 1);
    writer_.op_not();
    return known;
  }

  bool predicate() {
    if (const auto column = source_.take_column(tokens_, &at_)) return test_of(*column);
    const Phrase value = take_constant();
    const Operator* sign = take_operator();
    const auto column = source_.take_column(tokens_, &at_);
    return sign != nullptr && column && compare(*column, sign->mirrored, value);
  }

  bool test_of(std::uint16_t column) {
    if (const Operator* sign = take_operator()) return compare(column, sign->op, take_constant());
    const bool is = take("IS"), not_null = !is && take("NOTNULL"), negated = not_null || take("NOT");
    if (not_null || take("NULL") || (!is && take("ISNULL"))) {
      writer_.is_null(column);
    } else if (is || !(take("BETWEEN") ? between(column) : take("IN") && in(column))) {
      return false;
    }
    if (negated) writer_.op_not();
    return true;
  }

  bool between(std::uint16_t column) {
    const bool known =
        compare(column, Compare::ge, take_constant()) && take("AND") && compare(column, Compare::le, take_constant());
    writer_.op_and();
    return known;
  }

  bool in(std::uint16_t column) {
    result_.listed.insert(column);
    if (!take("(") || !compare(column, Compare::eq, take_constant())) return false;
    while (take(",")) {
      if (compared_.size() > limits::kFilterItemsMax || !compare(column, Compare::eq, take_constant())) return false;
      writer_.op_or();
    }
    return take(")");
  }

  const Operator* take_operator() {
    using enum Compare;
    static constexpr std::array<Operator, 8> kOperators{{{"=", eq, eq},
                                                         {"==", eq, eq},
                                                         {"<>", ne, ne},
                                                         {"!=", ne, ne},
                                                         {"<", lt, gt},
                                                         {"<=", le, ge},
                                                         {">", gt, lt},
                                                         {">=", ge, le}}};
    for (const Operator& o : kOperators) {
      if (take(o.sign)) return &o;
    }
    return nullptr;
  }

  // Literals, calls of functions, and operators that bind more tightly than a comparison. Empty: there is none.
  Phrase take_constant() {
    const std::size_t begin = at_;
    for (int depth = 0; at_ < tokens_.size(); at_++) {
      const bool call = tokens_.is_name(at_) && tokens_.is(at_ + 1, "(") &&
                        !tokens_.is_any(at_, {"AND", "OR", "NOT", "IN", "IS", "BETWEEN", "LIKE", "GLOB", "SELECT"});
      const bool literal = !tokens_.is_name(at_) && tokens_[at_].kind != Token::Kind::sign;
      const bool inner = depth > 0 && tokens_.is_any(at_, {",", ")"});
      if (!call && !literal && !inner && !tokens_.is_any(at_, {"(", "+", "-", "*", "/", "%", "||"})) break;
      depth += static_cast<int>(tokens_.is(at_, "(")) - static_cast<int>(tokens_.is(at_, ")"));
    }
    return tokens_.part(begin, at_);
  }

  bool compare(std::uint16_t column, Compare op, Phrase constant) {
    const meta::Column& c = source_.table.definition().columns[column];
    if (constant.empty() || is_long(c.type)) return false;
    compared_.push_back(column);
    if (op == Compare::eq) result_.equal.insert(column);
    sqlite3_stmt* query = nullptr;
    sqlite3_prepare_v2(db_, ("SELECT " + std::string(constant.text())).c_str(), -1, &query, nullptr);
    store::Value value;
    std::string scratch;
    const bool known = sqlite3_step(query) == SQLITE_ROW && sqlite3_column_count(query) == 1 &&
                       filter_constant(c, sqlite3_column_value(query, 0), &value, &scratch);
    if (known) writer_.compare(column, op, value);
    sqlite3_finalize(query);
    return known;
  }

  sqlite3* db_;
  const NamedTable& source_;
  Phrase tokens_;
  std::size_t at_ = 0;
  store::FilterWriter writer_;
  std::vector<std::uint16_t> compared_;  // the column of each comparison so far
  WhereFilter result_;
};

}  // namespace

std::optional<std::uint16_t> NamedTable::take_column(Phrase tokens, std::size_t* at) const {
  std::size_t i = *at;
  if (tokens.is(i + 1, ".")) {
    if (!same_name(tokens.name(i), alias) || tokens.is(i + 3, ".")) return {};
    i += 2;
  } else if (!tokens.is_name(i) || tokens.is(i + 1, "(") ||
             tokens.is_any(i, {"NULL", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"})) {
    return {};
  }
  const int column = table.column(tokens.name(i));
  if (column < 0) return {};
  *at = i + 1;
  return static_cast<std::uint16_t>(column);
}

std::optional<std::uint16_t> NamedTable::whole_column(Phrase tokens) const {
  std::size_t end = 0;
  const auto column = take_column(tokens, &end);
  return end == tokens.size() ? column : std::nullopt;
}

std::optional<WhereFilter> where_filter(sqlite3* db, const NamedTable& source, Phrase condition) {
  return WhereParser(db, source, condition).run();
}

}  // namespace ndb::sql
