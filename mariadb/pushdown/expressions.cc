#include "expressions.h"

#include <charconv>

#include "constants.h"
#include "dictionary.h"
#include "store/calendar.h"
#include "store/expression.h"

namespace ndb::mariadb {
namespace {

using store::Operator;

constexpr unsigned kScaleMax = 18;

// An expression under construction. Without code it has failed, and so does all that is made of it.
struct Term {
  std::string code{};
  unsigned scale = 0;
  bool is_time = false;
};

Term integer_term(std::int64_t value) { return {store::expression::constant(value)}; }

Term combined(Operator op, std::initializer_list<Term> operands, unsigned scale = 0, bool is_time = false) {
  std::string code;
  for (const Term& operand : operands) {
    if (operand.code.empty()) return {};
    code += operand.code;
  }
  if (scale > kScaleMax || code.size() >= store::Expression::kBytesMax) return {};
  return {store::expression::apply(op, {code}), scale, is_time};
}

Term negation(const Term& x) { return combined(Operator::equal, {x, integer_term(0)}); }

Term with_scale(Term x, unsigned scale) {
  if (x.scale >= scale) return x;
  const auto factor = static_cast<std::int64_t>(log_10_int[std::min(scale - x.scale, kScaleMax)]);
  return combined(Operator::multiply, {x, integer_term(factor)}, scale);
}

Term aligned(Operator op, const Term& x, const Term& y) {
  const unsigned scale = std::max(x.scale, y.scale);
  const bool is_test = op == Operator::equal || op == Operator::less;
  return combined(op, {with_scale(x, scale), with_scale(y, scale)}, is_test ? 0 : scale);
}

Term choice(const Term& condition, const Term& x, const Term& y) {
  const unsigned scale = std::max(x.scale, y.scale);
  return combined(Operator::choose, {condition, with_scale(x, scale), with_scale(y, scale)}, scale);
}

Term compared(Item_func::Functype how, const Term& x, const Term& y) {
  if (x.is_time != y.is_time) return {};
  const bool is_equality = how == Item_func::EQ_FUNC || how == Item_func::NE_FUNC;
  const bool is_mirrored = how == Item_func::GT_FUNC || how == Item_func::LE_FUNC;
  Term test = aligned(is_equality ? Operator::equal : Operator::less, is_mirrored ? y : x, is_mirrored ? x : y);
  return how == Item_func::NE_FUNC || how == Item_func::LE_FUNC || how == Item_func::GE_FUNC ? negation(test) : test;
}

bool is_exact_number(const Item& item) {
  return (item.cmp_type() == INT_RESULT || item.cmp_type() == DECIMAL_RESULT) && item.field_type() != MYSQL_TYPE_YEAR &&
         item.field_type() != MYSQL_TYPE_BIT;
}

Term number_constant(Item& item) {
  if (item.type() == Item::NULL_ITEM) return combined(Operator::null, {});
  if (!is_exact_number(item)) return {};
  const TrialConversion trial(current_thd);
  StringBuffer<DECIMAL_MAX_STR_LENGTH> buffer;
  const String* text = VDec(&item).to_string(&buffer);
  if (text == nullptr || !trial.clean()) return {};
  std::string digits(text->ptr(), text->length());
  const auto scale = static_cast<unsigned>(digits.size() - 1 - std::min(digits.find('.'), digits.size() - 1));
  std::erase(digits, '.');
  std::int64_t value = 0;
  const bool fits = std::from_chars(digits.data(), digits.data() + digits.size(), value).ec == std::errc();
  return fits && scale <= std::min<unsigned>(kScaleMax, item.decimals) ? Term{integer_term(value).code, scale} : Term{};
}

bool has_collation_of_cluster(const Binding::BoundField& f) {
  const meta::Collation collation = f.codec.column().collation;
  return collation == meta::Collation::none ? f.field->charset() == &my_charset_bin
                                            : canonical_name(*f.field->charset()) == name_of(collation);
}

class Translator {
 public:
  explicit Translator(const Binding& binding) : binding_(binding) {}

  std::optional<Computed> finish(Term term) {
    if (!store::Expression::parse(term.code, binding_.table().shape())) return std::nullopt;
    return Computed{std::move(term.code), term.scale, term.is_time, std::move(columns_)};
  }

  Term of(Item* item) {
    if (++items_ > limits::kFilterItemsMax || depth_ > store::Expression::kDepthMax) return {};
    SCOPE_VALUE(depth_, depth_ + 1);
    if (is_plain_constant(item = without_cache(item))) return number_constant(*item);
    if (const Binding::BoundField* field = binding_.field_of(item)) return of_column(*field);
    if (item->used_tables() != binding_.form().map) return {};
    item = item->real_item();
    if (item->type() == Item::COND_ITEM) return of_list(*static_cast<Item_cond*>(item));
    Item_func* f = item->type() == Item::FUNC_ITEM ? item->get_item_func() : nullptr;
    if (f == nullptr || f->argument_count() == 0 || f->is_expensive()) return {};
    if (std::string_view(f->func_name()) == "cast_as_date") return midnight(time(f->arguments()[0]));
    Term result = is_exact_number(*f) ? of_function(*f) : Term{};
    if (result.scale > f->decimals) return {};
    return f->unsigned_flag ? combined(Operator::not_negative, {result}, result.scale) : result;
  }

  Term number(Item* item) {
    Term term = of(item);
    return term.is_time ? Term{} : term;
  }

 private:
  Term time(Item* item) {
    if (const auto constant = time_constant(item)) return {integer_term(*constant).code, 0, true};
    Term term = of(item);
    return term.is_time ? term : Term{};
  }
  static Term midnight(const Term& t) { return combined(Operator::midnight, {t}, 0, true); }

  Term of_column(const Binding::BoundField& f) {
    const Form form = f.codec.form();
    columns_.insert(f.column);
    Term column{store::expression::column(f.column), form == Form::decimal ? f.codec.column().scale : 0u,
                form == Form::datetime};
    if (form == Form::date) return combined(Operator::multiply, {column, integer_term(store::kDayUs)}, 0, true);
    return form == Form::integer || form == Form::decimal || form == Form::datetime ? column : Term{};
  }

  Term of_text(Operator op, Item* column, Item* constant, const CHARSET_INFO* collation) {
    const Binding::BoundField* field = binding_.field_of(column);
    const auto text = field != nullptr ? text_constant(constant, *field, collation) : std::nullopt;
    return text ? Term{store::expression::of_text(op, *columns_.insert(field->column).first, *text)} : Term{};
  }

  Term of_list(Item_cond& list) {
    const bool any = list.functype() == Item_func::COND_OR_FUNC;
    if (!any && list.functype() != Item_func::COND_AND_FUNC) return {};
    Term all = integer_term(any ? 0 : 1);
    for (Item& item : items_of(*list.argument_list()))
      all = combined(any ? Operator::either : Operator::both, {all, number(&item)});
    return all;
  }

  // MariaDB rounds such a constant when it looks it up in an index, so its answer depends on its plan.
  bool is_finer_than_key(Item* constant, Item* column) const {
    const Binding::BoundField* key = binding_.field_of(column);
    if (key == nullptr || (key->field->flags & PART_KEY_FLAG) == 0 || !constant->const_item()) return false;
    if (column->cmp_type() != TIME_RESULT) return is_exact_number(*column) && constant->decimals > column->decimals;
    const auto tick = static_cast<std::int64_t>(log_10_int[TIME_SECOND_PART_DIGITS - key->field->decimals()]);
    return time_constant(constant).value_or(0) % (key->codec.form() == Form::date ? store::kDayUs : tick) != 0;
  }

  Term comparison(Item_func::Functype how, Item* x, Item* y, const Item_func& f) {
    if (how == Item_func::EQ_FUNC && (is_finer_than_key(x, y) || is_finer_than_key(y, x))) return {};
    if (x->cmp_type() == TIME_RESULT || y->cmp_type() == TIME_RESULT) return compared(how, time(x), time(y));
    if (x->cmp_type() != STRING_RESULT) return compared(how, of(x), of(y));
    return compared(how,
                    of_text(Operator::compare_text, x, y, static_cast<const Item_bool_func&>(f).compare_collation()),
                    integer_term(0));
  }

  Term of_values(Item_func_opt_neg& f) {
    Item** args = f.arguments();
    const bool is_between = f.functype() == Item_func::BETWEEN;
    Term all = comparison(is_between ? Item_func::GE_FUNC : Item_func::EQ_FUNC, args[0], args[1], f);
    for (uint i = 2; i < f.argument_count() && !all.code.empty(); i++)
      all = combined(is_between ? Operator::both : Operator::either,
                     {all, comparison(is_between ? Item_func::LE_FUNC : Item_func::EQ_FUNC, args[0], args[i], f)});
    return f.negated ? negation(all) : all;
  }

  Term of_like(Item_func_like& f) {
    if (f.escape != '\\' || (current_thd->variables.sql_mode & MODE_PAD_CHAR_TO_FULL_LENGTH) != 0) return {};
    if (view_of(f.compare_collation()->coll_name).ends_with("_as_ci")) return {};  // its LIKE disagrees with its =
    Term test = of_text(Operator::like, f.arguments()[0], f.arguments()[1], f.compare_collation());
    return f.negated ? negation(test) : test;
  }

  // The conditions come first, then their values, and then that of ELSE.
  Term of_case(const Item_func& f) {
    const uint cases = f.argument_count() / 2;
    Item** args = f.arguments();
    Term rest = f.argument_count() % 2 != 0 ? number(args[f.argument_count() - 1]) : combined(Operator::null, {});
    for (uint i = cases; i-- > 0;) rest = choice(number(args[i]), number(args[cases + i]), rest);
    return rest;
  }

  Term of_function(Item_func& f) {
    Item** args = f.arguments();
    switch (f.functype()) {
      case Item_func::EQ_FUNC:
      case Item_func::NE_FUNC:
      case Item_func::LT_FUNC:
      case Item_func::LE_FUNC:
      case Item_func::GT_FUNC:
      case Item_func::GE_FUNC:
        return comparison(f.functype(), args[0], args[1], f);
      case Item_func::BETWEEN:
      case Item_func::IN_FUNC:
        return of_values(static_cast<Item_func_opt_neg&>(f));
      case Item_func::LIKE_FUNC:
        return of_like(static_cast<Item_func_like&>(f));
      case Item_func::ISNULL_FUNC:
        return combined(Operator::is_null, {of(args[0])});
      case Item_func::ISNOTNULL_FUNC:
        return negation(combined(Operator::is_null, {of(args[0])}));
      case Item_func::NOT_FUNC:
        return negation(number(args[0]));
      case Item_func::NEG_FUNC:
        return aligned(Operator::subtract, integer_term(0), number(args[0]));
      case Item_func::CASE_SEARCHED_FUNC:
        return of_case(f);
      default:
        return by_name(f);
    }
  }

  Term by_name(const Item_func& f) {
    const std::string_view name = f.func_name();
    Item** args = f.arguments();
    if (name == "if") return of_case(f);
    if (name == "year" || name == "month" || name == "dayofmonth")
      return combined(name == "year"    ? Operator::year
                      : name == "month" ? Operator::month
                                        : Operator::day,
                      {time(args[0])});
    if (name == "hour") {
      const Term t = time(args[0]);
      return combined(Operator::divide,
                      {aligned(Operator::subtract, t, midnight(t)), integer_term(store::kDayUs / 24)});
    }
    Term x = number(args[0]);
    if (name == "abs")
      return choice(aligned(Operator::less, x, integer_term(0)), aligned(Operator::subtract, integer_term(0), x), x);
    if (name == "ifnull" || name == "coalesce") {
      for (uint i = 1; i < f.argument_count(); i++) x = aligned(Operator::if_null, x, number(args[i]));
      return x;
    }
    const Term y = f.argument_count() == 2 ? number(args[1]) : Term{};
    if (name == "+" || name == "-") return aligned(name == "+" ? Operator::add : Operator::subtract, x, y);
    if (name == "*") return combined(Operator::multiply, {x, y}, x.scale + y.scale);
    if ((name != "DIV" && name != "MOD") || args[0]->cmp_type() != INT_RESULT || args[1]->cmp_type() != INT_RESULT)
      return {};
    // MariaDB reports an overflow for an unsigned quotient even if it is only a little below 0.
    const auto checked = [&](const Term& t) { return f.unsigned_flag ? combined(Operator::not_negative, {t}) : t; };
    return combined(name == "DIV" ? Operator::divide : Operator::remainder, {checked(x), checked(y)});
  }

  const Binding& binding_;
  std::set<std::uint16_t> columns_;
  std::size_t items_ = 0, depth_ = 0;
};

}  // namespace

std::optional<Computed> expression_for(Item* item, const Binding& binding) {
  Translator translator(binding);
  return translator.finish(translator.of(item));
}

std::optional<Computed> value_for_column(Item* item, const Binding::BoundField& target, const Binding& binding) {
  const bool is_decimal = target.codec.form() == Form::decimal;
  const unsigned scale = is_decimal ? target.codec.column().scale : 0;
  Translator translator(binding);
  Term value = with_scale(translator.number(item), scale);
  if ((!is_decimal && target.codec.form() != Form::integer) || value.scale != scale) return std::nullopt;
  return translator.finish(target.field->is_unsigned() ? combined(Operator::not_negative, {value}, scale) : value);
}

// MariaDB then compares the blanks that the cluster does not store.
static bool has_significant_padding(const Binding::BoundField& column) {
  return column.codec.form() == Form::padded && (column.field->charset()->state & MY_CS_NOPAD) != 0 &&
         (current_thd->variables.sql_mode & MODE_PAD_CHAR_TO_FULL_LENGTH) != 0;
}

std::optional<std::string> text_constant(Item* constant, const Binding::BoundField& column,
                                         const CHARSET_INFO* collation) {
  const Form form = column.codec.form();
  const bool is_text =
      form == Form::varying || form == Form::padded || (form == Form::blob && column.field->type() == MYSQL_TYPE_BLOB);
  constant = without_cache(constant);
  if (!is_text || column.field->compression_method() != nullptr || !is_plain_constant(constant) ||
      constant->cmp_type() != STRING_RESULT || collation != column.field->charset() ||
      !has_collation_of_cluster(column) || has_significant_padding(column) ||
      constant->type_handler()->type_collection() != type_handler_varchar.type_collection())
    return std::nullopt;
  const TrialConversion trial(current_thd);
  StringBuffer<STRING_BUFFER_USUAL_SIZE> buffer;
  const String* text = constant->val_str(&buffer);
  if (text == nullptr || !trial.clean()) return std::nullopt;
  // MariaDB has converted the constant if that was necessary, and compares its bytes under the column's collation.
  Bytes bytes(text->ptr(), text->length());
  std::string scratch;
  if (Well_formed_prefix(collation, bytes.data(), bytes.size()).length() != bytes.size() ||
      !column.codec.text().to_utf8(&bytes, &scratch))
    return std::nullopt;
  return std::string(bytes);
}

std::optional<std::int64_t> time_constant(Item* constant) {
  constant = without_cache(constant);
  if (!is_plain_constant(constant)) return std::nullopt;
  const enum_field_types type = constant->field_type();
  if (type != MYSQL_TYPE_DATE && type != MYSQL_TYPE_DATETIME && constant->cmp_type() != STRING_RESULT)
    return std::nullopt;
  THD* thd = current_thd;
  const TrialConversion trial(thd);
  const Datetime moment(thd, constant, Datetime::Options_cmp(thd));
  if (!trial.clean() || !moment.is_valid_datetime()) return std::nullopt;
  const MYSQL_TIME& t = *moment.get_mysql_time();
  const std::int64_t day = store::day_number({t.year, t.month, t.day}).value_or(store::kZeroDate);
  if (day < store::kFirstDay) return std::nullopt;
  return (((day * 24 + t.hour) * 60 + t.minute) * 60 + t.second) * store::kSecondUs +
         static_cast<std::int64_t>(t.second_part);
}

bool compares_alike(const Binding::BoundField& f, bool ordered) {
  const meta::Column& column = f.codec.column();
  switch (f.codec.form()) {
    case Form::bit:
    case Form::blob:
      return false;
    case Form::enumeration:
    case Form::set:
      return !ordered && !is_long(column.type);
    case Form::raw:
      return f.field->type_handler() == &type_handler_string;  // not a UUID or an address
    case Form::padded:
    case Form::varying:
      return has_collation_of_cluster(f) && !has_significant_padding(f);
    default:
      return true;
  }
}

}  // namespace ndb::mariadb
