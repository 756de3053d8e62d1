// The parser behind translate(): one pass over the tokens, which gives each expression as new text with a type.
// translate.cc has the statements, translator_query.cc SELECT, translator_from.cc its tables, and the others the
// expressions. SQLite has accepted the statement before, so syntax errors need no handling; syntax that this parser
// does not know is refused.
#pragma once
#include "sql/translate.h"
#include "sql/tokens.h"

namespace ndb::sql {

struct Value {                                                                         // an expression
  enum class Form : std::uint8_t { other, null, number, string, truth, column, row };  // truth: TRUE, FALSE
  std::string sql;
  ValueType type;
  Form form = Form::other;
  std::string literal{};     // of a number or a string
  std::vector<Value> row{};  // (a, b)
  std::string column{};      // its name, also in parentheses and before COLLATE
  std::string as_decimal{};  // of a choice between numbers: the same with all their digits
  Kind spells = Kind::any;   // of a text that is known to be a date or a time
};

struct Item {  // of a SELECT's list
  Value value;
  std::string name;
  bool named = false;  // with AS
  std::string star{};  // the first column of this `*`
  std::string more{};  // another column of it
  bool outer = false;  // a column of an outer query; its name in the list hides that one, as an alias does
};

struct Select {        // one part of a compound; a row of VALUES is one, too
  std::string before;  // " UNION ALL SELECT DISTINCT"
  std::vector<Item> items;
  std::string behind;
  bool values = false;
};

struct Query {
  std::string before;  // WITH
  std::vector<Select> parts;
  std::string behind;  // ORDER BY, LIMIT
  std::vector<Field> columns;
};

inline constexpr const char* kNoExactRange =
    "RANGE with a distance does not take exact types: write ROWS, or order by CAST(.. AS REAL), unixepoch(..) or "
    "time_to_sec(..)";
inline constexpr const char* kMixed =
    "a choice between an exact value and one of another type is a text: write CAST(.. AS TEXT), or use the value "
    "itself";
// The words that end a SELECT's list, or its FROM.
inline constexpr std::string_view kClauses[] = {"FROM",  "WHERE",     "GROUP",  "HAVING", "WINDOW",   "ORDER",
                                                "LIMIT", "INTERSECT", "EXCEPT", "UNION",  "RETURNING"};

class Translator {
 public:
  Translator(std::string_view statement, const Tables& tables)
      : statement_(statement), tokens_(tokens(statement)), tables_(tables) {}
  Result<Translation> run();

 private:
  struct Source {
    std::string name;
    std::vector<Field> fields;
    std::set<std::string> merged{};  // by USING, with those of the sources before it
    std::string view{};              // the CREATE VIEW statement
    bool right = false;              // of a RIGHT or FULL JOIN
  };
  struct On {  // a condition of a join; it may name later tables and aliases, so it is read after those
    std::size_t begin = 0, end = 0;  // tokens
    std::size_t place = 0;           // in the text of FROM
  };
  struct Scope {
    const Scope* outer = nullptr;
    std::vector<Source> sources;
    std::vector<Field> aliases;  // the names of a SELECT's list
    std::vector<On> joins{};
    // In WHERE and HAVING they are replaced by their expressions, since UNION or IN may yet convert the list.
    const std::vector<Item>* spelled = nullptr;
    bool reordered = false;  // SQLite puts the merged columns of a join in parentheses first
  };
  using Convert = std::function<std::string(const Value&, std::size_t column)>;

  // Tokens. After a refusal the parser is at the end of the tokens, so that every loop ends.
  bool at(std::string_view word, std::size_t ahead = 0) const;
  bool take(std::string_view word);
  bool take(std::string_view word, std::string* copy);  // appends it
  void expect(std::string_view word);
  void copy(std::string* out);  // the next token, whatever it is
  std::string name();
  std::string alias();  // behind a table or a column, or nothing
  bool at_end() const { return at_ >= tokens_.size(); }
  void refuse(std::string why);
  void jump(std::size_t end, std::size_t to);  // from the end of a list that was read out of turn

  // Statements
  void statement(std::string* out);
  void insert(std::string* out);
  void update(std::string* out);
  void remove(std::string* out);
  void create(std::string* out);
  void target(Scope* scope, std::string* out);
  void assignments(const Scope& scope, std::string* out);
  void returning(const Scope& scope, std::string* out);

  // Queries
  Query query(const Scope* outer);
  std::string with(const Scope* outer);
  void common_table(const Scope* outer, std::size_t first_lookup, std::string* out);
  void part(const Scope* outer, Query* q, Scope* scope);
  void items(const Scope& scope, Select* s);
  void star(const Scope& scope, const std::string& table, const std::string& text, Select* s);
  void from(Scope* scope, std::string* out);
  void skip_condition();
  void insert_conditions(Scope scope, std::string* from, const std::vector<Item>* list = nullptr);
  void source(Scope* scope, std::string* out);
  Source table_named(std::string* out);
  void indexed(std::string* out);
  std::string view(Source* s);
  void merge(Scope* scope, bool natural, std::string* out);
  void clauses(const Scope& scope, std::string* out, const std::vector<Item>* list = nullptr);
  bool window(const Scope& scope, std::string* out);
  enum class Terms : std::uint8_t { groups, window_order, query_order };
  bool sorted(const Scope& scope, Terms terms, std::string* out);  // behind ORDER BY, GROUP BY, PARTITION BY
  bool at_alias(const Scope& scope) const;
  void limits(const Scope& scope, std::string* out);
  void name_columns(Query* q);
  std::string text(const Query& q, const Convert& convert);
  std::string converted(Query q, const Convert& convert);  // the rows for a table
  std::string text(const Query& q);                        // with one type for each column
  std::size_t find_from() const;

  // Expressions
  Value expression(const Scope& scope, int power = 0);
  Value operand(const Scope& scope);
  Value identifier(const Scope& scope);
  Value in_parentheses(const Scope& scope);
  Value cases(const Scope& scope);
  Value cast(const Scope& scope);
  Value sign(const Scope& scope);
  bool infix(const Scope& scope, int power, Value* left);
  Value in(const Scope& scope, Value left, const std::string& op);
  Value between(const Scope& scope, const Value& left, const std::string& op);
  Value is(const Scope& scope, const Value& left);
  Value compare(const Value& left, const std::string& op, const Value& right);
  Value calculate(const Value& left, const std::string& op, const Value& right);
  Value calculate_time(const Value& left, const std::string& op, const Value& right);
  const Field* find(const Scope& scope, const std::string& table, const std::string& column);

  // Functions
  Value function(const Scope& scope, const std::string& name);
  Value exact_function(const std::string& name, std::vector<Value>& arguments, const std::string& distinct,
                       const std::string& over);
  std::string over(const Scope& scope);

  // Types
  ValueType compared(const std::vector<const Value*>& values);       // the type in which these can be compared
  ValueType combined(const std::vector<const Value*>& values);       // the type of a column that holds them all
  static bool all_numbers(const std::vector<const Value*>& values);  // a choice between them has Value::as_decimal
  std::vector<std::string> alike(const std::vector<Value>& values);
  std::string as(const Value& v, ValueType wanted);
  std::string plain(const Value& v) { return as(v, {}); }
  std::string truth(const Value& v);
  std::string stored(const Value& v, ValueType column);

  std::string_view statement_;
  std::vector<Token> tokens_;
  const Tables& tables_;
  std::size_t at_ = 0;
  std::vector<std::pair<std::string, std::vector<Field>>> common_;  // tables of WITH
  std::vector<std::string> looked_up_;                              // names of tables that were not among those
  std::set<std::string> kept_aliases_;  // in use without being spelled out, so their columns must not be converted
  bool exact_window_ = false, inherited_range_ = false;  // WINDOW w AS (ORDER BY exact); OVER (w RANGE 1 ..)
  bool in_view_ = false;
  Translation result_;
  Failure failure_;
};

}  // namespace ndb::sql
