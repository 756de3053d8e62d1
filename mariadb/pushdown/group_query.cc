#include "group_query.h"

#include "expressions.h"
#include "plan.h"
#include "pushdown.h"
#include "shortcuts.h"
#include "store/calendar.h"

namespace ndb::mariadb {
namespace {

using client::Function;

// MariaDB turns DISTINCT into GROUP BY. Few rows are cheaper to read, and keep the order in which their values first
// occur.
bool is_plain(const JOIN& join, const Query& query) {
  constexpr double kFewRows = 1000;
  const bool is_large = query.group_by != nullptr && join.join_record_count > kFewRows;
  const SELECT_LEX& select = *join.select_lex;
  return !query.distinct && ((select.options & SELECT_DISTINCT) == 0 || is_large) &&
         (join.select_options & OPTION_FOUND_ROWS) == 0 && join.table_count == 1 &&
         join.rollup.state == ROLLUP::STATE_NONE && select.window_funcs.elements == 0 && !query.limit->is_with_ties() &&
         (select.uncacheable & ~UNCACHEABLE_EXPLAIN) == 0 &&
         (query.having == nullptr || !query.having->with_subquery());
}

bool is_average(Item& item) {
  return item.type() == Item::SUM_FUNC_ITEM && static_cast<Item_sum&>(item).sum_func() == Item_sum::AVG_FUNC;
}

bool is_around_aggregate(Item& item) { return item.with_sum_func() && item.type() != Item::SUM_FUNC_ITEM; }

bool computes_with_aggregates(const Query& query) {
  return query.having != nullptr || std::ranges::any_of(items_of(*query.select), is_around_aggregate);
}

// A client and a derived table get a value in its own type. Subqueries, variables and other tables get every digit.
bool rounds_its_result(const JOIN& join) {
  return join.unit->derived != nullptr || dynamic_cast<const select_send*>(join.result) != nullptr;
}

// An average has more digits than its type shows. Whoever reads a pushed one from the result gets it rounded, while the
// expressions of its own SELECT get all digits. True: MariaDB's own plan could differ from that.
bool may_round_averages(JOIN& join, const Query& query) {
  if (std::ranges::none_of(items_of(*query.select), is_average)) return false;
  const bool stores_finished_groups = join.need_tmp && (join.simple_group || query.group_by == nullptr);
  if (stores_finished_groups) return true;
  // Read as a double, an average in a temporary table comes from the decimal quotient, and any other from its sum.
  if (join.need_tmp && computes_with_aggregates(query)) return true;
  return !rounds_its_result(join) && std::ranges::any_of(items_of(join.fields_list), is_average);
}

// The expressions around aggregate functions read their parts from a temporary table, whose columns have no boolean
// type. JSON would show 1 for true.
bool may_lose_booleans(const Query& query) {
  const auto is_boolean = [&](Item& i) {
    return !is_around_aggregate(i) && !i.const_item() && i.type_handler()->is_bool_type();
  };
  return computes_with_aggregates(query) && std::ranges::any_of(items_of(*query.select), is_boolean);
}

// MariaDB leaves room for 22 more digits in a sum, and cuts off what then exceeds 65.
bool sums_exactly(const Binding::BoundField& f) {
  return f.codec.form() == Form::integer ||
         (f.codec.form() == Form::decimal &&
          f.codec.column().precision + DECIMAL_LONGLONG_DIGITS <= DECIMAL_MAX_PRECISION);
}

// Its functions return false if MariaDB has to read the rows.
class GroupQueryReader {
 public:
  GroupQueryReader(TABLE& table, const Binding& binding) : table_(table), binding_(binding) {}

  std::optional<GroupQuery> run(const Query& query) {
    JOIN_TAB* tab = table_.reginfo.join_tab;
    if (tab == nullptr || !takes_pushed_groups(*tab->join) || !is_plain(*tab->join, query) ||
        may_round_averages(*tab->join, query) || may_lose_booleans(query) || !read_keys(query.group_by))
      return {};
    for (Item& item : items_of(*query.select)) {
      if (!read_item(item)) return {};
    }
    result_.row_count = aggregation_.add({Function::count_rows});
    if ((result_.keys.empty() && result_.sums.empty()) || aggregation_.check(binding_.table().shape())) return {};
    result_.join = tab->join;
    result_.order = query.order_by;
    result_.options = {aggregation_.group_by, aggregation_.aggregates};
    result_.options.expressions = aggregation_.expressions;
    if (query.where != nullptr) {
      if (!allows(tab->join->thd, Shortcut::pushed_condition)) return {};
      PushedCondition pushed = filter_for(query.where, binding_);
      if (!pushed.whole) return {};
      result_.options.range = range_for(query.where, binding_);
      result_.options.filter = std::move(pushed.filter);
    }
    if (rows_are_faster(*tab, query)) return {};
    return std::move(result_);
  }

 private:
  const Binding::BoundField* field_of(Item* item) const {
    return item->real_item()->used_tables() == table_.map ? binding_.field_of(item) : nullptr;
  }

  bool read_keys(const ORDER* term) {
    for (; term != nullptr; term = term->next) {
      const Binding::BoundField* field = field_of(*term->item);
      if (field == nullptr && read_computed_key(*term->item)) continue;
      if (field == nullptr || !compares_alike(*field, false)) return false;
      result_.keys.push_back({field});
      aggregation_.group_by.push_back(field->column);
    }
    return true;
  }

  bool read_computed_key(Item* item) {
    const std::optional<Computed> key = expression_for(item, binding_);
    if (!key || key->columns.size() != 1) return false;
    const std::uint16_t column = *key->columns.begin();
    result_.keys.push_back({binding_.field_at(column), item->real_item(), aggregation_.add({Function::min, column})});
    aggregation_.group_by.push_back(aggregation_.column_for(key->code));
    computed_keys_.insert(key->code);
    return true;
  }

  bool is_key(Item* item) const {
    const Binding::BoundField* field = field_of(item);
    if (field != nullptr) return std::ranges::count(aggregation_.group_by, field->column) != 0;
    const std::optional<Computed> computed = computed_keys_.empty() ? std::nullopt : expression_for(item, binding_);
    return computed && computed_keys_.contains(computed->code);
  }

  // MariaDB has split the expressions around aggregate functions, and lists their parts, too.
  bool read_item(Item& item) {
    if (item.with_subquery() || item.is_expensive() || (item.used_tables() & ~table_.map) != 0) return false;
    if (item.const_item()) return true;
    if (item.type() == Item::SUM_FUNC_ITEM) return read_sum(static_cast<Item_sum&>(item));
    if (item.with_sum_func() || is_key(&item)) return true;
    List<Item_field> fields;
    item.walk(&Item::collect_item_field_processor, false, &fields);
    return !fields.is_empty() && std::ranges::all_of(items_of(fields), [&](Item_field& f) { return is_key(&f); });
  }

  bool read_sum(Item_sum& item) {
    const Item_sum::Sumfunctype kind = item.sum_func();
    const bool counts = kind == Item_sum::COUNT_FUNC, adds = kind == Item_sum::SUM_FUNC || kind == Item_sum::AVG_FUNC;
    if (!counts && !adds && kind != Item_sum::MIN_FUNC && kind != Item_sum::MAX_FUNC) return false;
    Item* argument = item.get_arg(0);
    const Binding::BoundField* field = field_of(argument);
    if (counts && argument->basic_const_item() && !argument->is_null()) {
      result_.sums.push_back({&item, nullptr, aggregation_.add({Function::count_rows})});
      return true;
    }
    const Function extreme = kind == Item_sum::MIN_FUNC ? Function::min : Function::max;
    const Function function = counts ? Function::count : adds ? Function::sum : extreme;
    if (field == nullptr) return read_computed_sum(item, function);
    if (!counts && !(adds ? sums_exactly(*field) : compares_alike(*field, true))) return false;
    // MariaDB shows an extreme without leading zeros, also the year 0000.
    if (function == extreme && (field->field->flags & ZEROFILL_FLAG) != 0) return false;
    result_.sums.push_back({&item, field, aggregation_.add({function, field->column})});
    if (const Form form = field->codec.form(); function == extreme && (form == Form::date || form == Form::datetime)) {
      result_.earliest.emplace_back(aggregation_.add({Function::min, field->column}),
                                    store::kFirstDay * (form == Form::date ? 1 : store::kDayUs));
    }
    return true;
  }

  // With more digits, those of an average would depend on the branches that a CASE has taken.
  bool read_computed_sum(Item_sum& item, Function function) {
    constexpr unsigned kAveragedScaleMax = 5;
    const std::optional<Computed> x = expression_for(item.get_arg(0), binding_);
    if (!x || x->is_time || x->columns.empty() ||
        (item.sum_func() == Item_sum::AVG_FUNC && x->scale > kAveragedScaleMax))
      return false;
    result_.sums.push_back({&item, nullptr, aggregation_.add({function, aggregation_.column_for(x->code)}), x->scale});
    return true;
  }

  // Whether MariaDB's plan reads only a few rows: by keys that one range cannot stand for, or in order up to a LIMIT.
  bool rows_are_faster(const JOIN_TAB& tab, const Query& query) const {
    constexpr ha_rows kShareOfLists = 20;
    const JOIN& join = *tab.join;
    if (skips_in_index(tab)) return true;
    if (join.ordered_index_usage == JOIN::ordered_index_group_by && join.order == nullptr &&
        !query.limit->is_unlimited())
      return true;
    const bool by_keys =
        (tab.type != JT_ALL && tab.type != JT_NEXT) || (tab.select != nullptr && tab.select->quick != nullptr);
    return by_keys && !result_.options.range &&
           tab.found_records * kShareOfLists <= table_.stat_records() + kShareOfLists;
  }

  TABLE& table_;
  const Binding& binding_;
  store::Aggregation aggregation_;
  std::set<std::string> computed_keys_;
  GroupQuery result_;
};

}  // namespace

bool GroupQuery::accepts(const client::Aggregates& groups) const {
  std::string scratch;
  for (std::size_t i = 0; i < keys.size(); i++) {  // MariaDB joins the group of the zero date with that of 1970
    for (std::size_t group = 0; keys[i].field->codec.form() == Form::timestamp && group < groups.size(); group++) {
      if (const store::Value key = groups.key(group, i); !key.is_null() && key.i < 0) return false;
    }
  }
  for (const auto& [place, first] : earliest) {
    for (std::size_t group = 0; group < groups.size(); group++) {
      if (groups.extreme(group, place, &scratch).i < first) return false;
    }
  }
  return true;
}

std::optional<GroupQuery> group_query(const Query& query, TABLE& table, const Binding& binding) {
  return GroupQueryReader(table, binding).run(query);
}

}  // namespace ndb::mariadb
