#include "pushdown.h"

#include "client/reads/range_of_filter.h"
#include "constants.h"
#include "expressions.h"
#include "store/calendar.h"
#include "store/decimal.h"
#include "store/filter.h"

namespace ndb::mariadb {
namespace {

using store::Compare;

// A view's constant column is none: an outer join can make it NULL.
bool is_literal(Item& item) { return item.type() == Item::CONST_ITEM && is_given(&item) && !item.is_null(); }

// Each function returns the items of a filter in postfix order, or nothing.
class FilterBuilder {
 public:
  using Items = std::optional<std::string>;
  enum class Mode : std::uint8_t {
    comparisons,
    expressions,
    estimate,  // the same, and the sets of equal columns that MariaDB has while it plans
    bounds,    // comparisons, also of indexed dates
  };
  FilterBuilder(const Binding& binding, Mode mode) : binding_(binding), mode_(mode) {}
  bool whole() const { return whole_; }

  Items of(Item* item, unsigned depth) {
    Items items;
    if (item->type() == Item::COND_ITEM && depth < limits::kFilterDepthMax / 2) {
      items = of_list(*static_cast<Item_cond*>(item), depth);
    } else if (item->type() == Item::FUNC_ITEM) {
      items = of_function(*static_cast<Item_func*>(item));
      const bool computes = mode_ == Mode::expressions || mode_ == Mode::estimate;
      const auto computed = !items && computes ? expression_for(item, binding_) : std::nullopt;
      if (computed && !computed->is_time) items = store::FilterWriter().expression(computed->code).view();
    }
    whole_ = whole_ && items.has_value();
    return items;
  }

 private:
  static Items joined(const Items& a, const Items& b, store::FilterItem by) {
    if (a && b) return *a + *b + static_cast<char>(by);
    return by == store::kAnd ? (a ? a : b) : std::nullopt;
  }

  Items of_list(Item_cond& list, unsigned depth) {
    const bool any = list.functype() == Item_func::COND_OR_FUNC;
    if (!any && list.functype() != Item_func::COND_AND_FUNC) return std::nullopt;
    Items all;
    bool first = true;
    for (Item& item : items_of(*list.argument_list())) {
      const Items next = of(&item, depth + 1);
      all = std::exchange(first, false) ? next : joined(all, next, any ? store::kOr : store::kAnd);
    }
    return all;
  }

  const Binding::BoundField* field_of(Item* item) const { return binding_.field_of(item); }

  Items of_function(Item_func& f) {
    Item** args = f.arguments();
    switch (f.functype()) {
      case Item_func::EQ_FUNC:
        return either_way(f, Compare::eq, Compare::eq);
      case Item_func::NE_FUNC:
        return either_way(f, Compare::ne, Compare::ne);
      case Item_func::LT_FUNC:
        return either_way(f, Compare::lt, Compare::gt);
      case Item_func::LE_FUNC:
        return either_way(f, Compare::le, Compare::ge);
      case Item_func::GT_FUNC:
        return either_way(f, Compare::gt, Compare::lt);
      case Item_func::GE_FUNC:
        return either_way(f, Compare::ge, Compare::le);
      case Item_func::ISNULL_FUNC:
      case Item_func::ISNOTNULL_FUNC:
        return null_test(args[0], f.functype() == Item_func::ISNOTNULL_FUNC);
      case Item_func::BETWEEN:
      case Item_func::IN_FUNC:
        return of_values(static_cast<Item_func_opt_neg&>(f));
      case Item_func::MULT_EQUAL_FUNC:
        return mode_ == Mode::estimate ? of_equals(static_cast<Item_equal&>(f)) : std::nullopt;
      default:
        return std::nullopt;
    }
  }

  Items of_equals(Item_equal& equals) const {
    Item* constant = equals.get_const();
    Item_equal_fields_iterator columns(equals);
    for (Item* column = nullptr; constant != nullptr && (column = columns++) != nullptr;) {
      if (field_of(column) != nullptr) return comparison(column, Compare::eq, constant, equals.compare_collation());
    }
    return std::nullopt;
  }

  // For MariaDB, a date that is NOT NULL and zero IS NULL.
  Items null_test(Item* item, bool negated) const {
    const Binding::BoundField* field = field_of(item);
    if (field == nullptr || !field->codec.column().nullable) return std::nullopt;
    store::FilterWriter w;
    w.is_null(field->column);
    return std::string((negated ? w.op_not() : w).view());
  }

  Items either_way(Item_func& f, Compare op, Compare mirrored) const {
    Item** args = f.arguments();
    const CHARSET_INFO* collation = static_cast<Item_bool_func2&>(f).compare_collation();
    return field_of(args[0]) != nullptr ? comparison(args[0], op, args[1], collation)
                                        : comparison(args[1], mirrored, args[0], collation);
  }

  // One operand of another type would change how MariaDB compares them all.
  Items of_values(Item_func_opt_neg& f) const {
    constexpr uint kValuesMax = 64;
    Item** args = f.arguments();
    if (f.negated || f.argument_count() > kValuesMax) return std::nullopt;
    const bool between = f.functype() == Item_func::BETWEEN;
    Items all;
    for (uint i = 1; i < f.argument_count(); i++) {
      const Compare op = !between ? Compare::eq : i == 1 ? Compare::ge : Compare::le;
      const Items next = comparison(args[0], op, args[i], f.compare_collation());
      if (!next) return std::nullopt;
      all = i == 1 ? next : joined(all, next, between ? store::kAnd : store::kOr);
    }
    return all;
  }

  Items comparison(Item* column, Compare op, Item* constant, const CHARSET_INFO* collation) const {
    const Binding::BoundField* field = field_of(column);
    if (field == nullptr) return std::nullopt;
    store::Value value;
    std::string scratch;
    if (!value_for(*field, constant, collation, &value, &scratch)) return std::nullopt;
    store::FilterWriter w;
    w.compare(field->column, op, value);
    if (!store::Filter::parse(w.view(), binding_.table().shape())) return std::nullopt;
    return std::string(w.view());
  }

  bool value_for(const Binding::BoundField& field, Item* constant, const CHARSET_INFO* collation, store::Value* value,
                 std::string* scratch) const {
    const meta::Column& column = field.codec.column();
    const Form form = field.codec.form();
    const Item_result type = constant->cmp_type();
    if (mode_ == Mode::bounds && (form == Form::date || form == Form::datetime)) {
      const std::int64_t unit = form == Form::date ? store::kDayUs : 1;
      const std::optional<std::int64_t> time = time_constant(constant);
      *value = store::Value::of_int(time.value_or(0) / unit);
      return time && *time % unit == 0;
    }
    if (const auto text = is_long(column.type) ? std::nullopt : text_constant(constant, field, collation)) {
      *value = store::Value::of_bytes(*scratch = *text);
      return true;
    }
    if (!is_literal(*constant)) return false;
    if (type == INT_RESULT && (form == Form::integer || form == Form::decimal)) {
      const longlong number = constant->val_int();
      *value = constant->unsigned_flag ? store::Value::of_uint(static_cast<ulonglong>(number))
                                       : store::Value::of_int(number);
      return true;
    }
    StringBuffer<128> buffer;
    if (type == DECIMAL_RESULT && form == Form::decimal && constant->decimals <= column.scale) {
      const String* text = constant->val_str(&buffer);
      const Error e = store::decimal_from_text({text->ptr(), text->length()}, column.precision, column.scale, scratch);
      *value = store::Value::of_bytes(*scratch);
      return e == Error::ok;
    }
    return false;
  }

  const Binding& binding_;
  const Mode mode_;
  bool whole_ = true;
};

}  // namespace

// With its expressions, a filter may be too large.
PushedCondition filter_for(Item* condition, const Binding& binding) {
  for (const auto mode : {FilterBuilder::Mode::expressions, FilterBuilder::Mode::comparisons}) {
    FilterBuilder builder(binding, mode);
    const FilterBuilder::Items items = builder.of(condition, 0);
    if (!items) break;
    if (const auto filter = store::Filter::parse(*items, binding.table().shape()))
      return {*items, builder.whole(), filter->has_expressions()};
  }
  return {};
}

std::string filter_for_estimate(Item* condition, const Binding& binding) {
  return FilterBuilder(binding, FilterBuilder::Mode::estimate).of(condition, 0).value_or("");
}

std::optional<client::RangeOptions> range_for(Item* condition, const Binding& binding) {
  return client::range_of_filter(binding.table(),
                                 FilterBuilder(binding, FilterBuilder::Mode::bounds).of(condition, 0).value_or(""));
}

}  // namespace ndb::mariadb
