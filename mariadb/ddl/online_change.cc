#include "online_change.h"

#include <set>

#include "auto_increment.h"
#include "conversions.h"
#include "definition.h"
#include "discovery.h"
#include "duplicates.h"
#include "key_columns.h"
#include "online_clauses.h"
#include "row_conversion.h"
#include "schema/change.h"
#include "schema_client.h"
#include "settings.h"
#include "statement_change.h"
#include "statement.h"
#include "table_copy.h"
#include "table_rows.h"
#include "without_copy.h"

namespace ndb::mariadb {
namespace {

std::span<Virtual_column_info*> checks_of(const TABLE& form) {
  std::size_t count = 0;
  while (form.check_constraints != nullptr && form.check_constraints[count] != nullptr) count++;
  return {form.check_constraints, count};
}

std::string expression_of(Virtual_column_info& expression) {
  String text;
  text.set_charset(system_charset_info);
  expression.print(&text);
  return {text.ptr(), text.length()};
}

// An expression of the old table, as the new one would print it.
std::string with_new_names(Virtual_column_info& expression, const Alter_info& statement) {
  const std::string old = expression_of(expression);
  std::string text;
  for (std::size_t at = 0; at < old.size();) {
    std::string was(1, old[at]), is = was;
    for (const Create_field& given :
         old[at] == '`' ? items_of(statement.create_list) : items_of(List<Create_field>())) {
      const std::string name = given.field != nullptr ? fmt::format("`{}`", view_of(given.field->field_name)) : "";
      if (name.empty() || !std::string_view(old).substr(at).starts_with(name)) continue;
      was = name;
      is = fmt::format("`{}`", view_of(given.field_name));
    }
    text += is;
    at += was.size();
  }
  return text;
}

bool allows_copy(const THD* thd, const Alter_info& statement) {
  return !insists_on_online(thd, statement) && statement.algorithm(thd) == Alter_info::ALTER_TABLE_ALGORITHM_DEFAULT;
}

// A column that is no longer generated keeps its values, too.
bool has_same_expression(const Field& old, const Field& field, const Alter_info& statement) {
  if (field.vcol_info == nullptr) return true;
  if (old.vcol_info == nullptr) return false;
  const std::string expression = expression_of(*field.vcol_info);
  return expression == with_new_names(*old.vcol_info, statement) || expression == expression_of(*old.vcol_info);
}

// DEFAULT(column) in a generated column changes its value with that default.
bool may_change_generated_values(const TABLE& form, const Alter_info& statement) {
  if ((statement.flags & (ALTER_CHANGE_COLUMN | ALTER_CHANGE_COLUMN_DEFAULT)) == 0) return false;
  for (Field** field = form.vfield; field != nullptr && *field != nullptr; field++) {
    if (expression_of(*(*field)->vcol_info).find("default(") != std::string::npos) return true;
  }
  return false;
}

bool has_zero_month_or_day(Field& field) {
  MYSQL_TIME time;
  if (field.is_null() || field.get_date(&time, date_mode_t(0))) return false;
  return (time.month == 0 || time.day == 0) && time.year + time.month + time.day != 0;
}

// The statement has succeeded, and is in the binary log, whatever becomes of the wait.
void end_with(THD* thd, const std::function<Failure()>& await) {
  if (thd->is_error()) return;
  thd_proc_info(thd, "altering table");
  if (const Failure failure = await()) warn(thd, failure.sentence());
  end_change(thd);
  forget_old_definitions(thd);
}

}  // namespace

// A CHECK that uses only new columns with constant defaults has one outcome for all old rows.
bool OnlineChange::adds_check_that_rows_may_fail() const {
  std::set<std::string> passed;
  for (Virtual_column_info* check : checks_of(old_))
    passed.insert({expression_of(*check), with_new_names(*check, statement_)});
  const auto fields = items_of(statement_.create_list);
  return std::ranges::any_of(checks_of(altered_), [&](Virtual_column_info* check) {
    if (passed.contains(expression_of(*check))) return false;
    const auto varies = [&](uint f) {
      const Field& field = *altered_.field[f];
      return fields[f].get().field != nullptr || field.default_value != nullptr || field.vcol_info != nullptr;
    };
    if (std::ranges::any_of(fields_in(altered_, *check), varies)) return true;
    restore_record(&altered_, s->default_values);
    return !check->expr->val_bool() && !check->expr->null_value;
  });
}

// Virtual columns count, since a rule may use them.
bool OnlineChange::is_used_by_rule(const Field& field) const {
  const auto uses_it = [&](Virtual_column_info* expression) {
    return std::ranges::count(fields_in(altered_, *expression), field.field_index) != 0;
  };
  for (Field** f = altered_.vfield; f != nullptr && *f != nullptr; f++) {
    if (uses_it((*f)->vcol_info) && (is_stored(**f) || is_used_by_rule(**f))) return true;
  }
  return (field.flags & FIELD_IN_PART_FUNC_FLAG) != 0 || std::ranges::any_of(checks_of(altered_), uses_it);
}

std::string OnlineChange::reason_in_column(const Field& old, const Field& field, bool refuses_misfits) {
  const auto reason = [&](const char* what) {
    return fmt::format("only a copy can {} column '{}'", what, field.field_name.str);
  };
  if (!is_stored(field)) {
    const bool keeps_type = conversion_of(old, field, old_.in_use->variables.sql_mode) == Conversion::none;
    if (!keeps_type && allows_copy(old_.in_use, statement_)) return reason("test the values of");
    const bool keeps_values = keeps_type && has_same_expression(old, field, statement_);
    return keeps_values || !is_used_by_rule(field) ? "" : reason("compute what depends on");
  }
  if (!is_stored(old) || !has_same_expression(old, field, statement_)) return reason("compute");
  if (field.unireg_check == Field::NEXT_NUMBER && old.unireg_check != Field::NEXT_NUMBER) return reason("number");
  const Conversion conversion = conversion_of(old, field, old_.in_use->variables.sql_mode);
  const bool loses_null = old.real_maybe_null() && !field.real_maybe_null();
  if (conversion == Conversion::needs_copy || (loses_null && field.type() == MYSQL_TYPE_TIMESTAMP) ||
      (conversion != Conversion::none && (field.vcol_info != nullptr || is_used_by_rule(field))))
    return reason("convert");
  return (conversion == Conversion::may_refuse || loses_null) && !refuses_misfits ? reason("adjust the values of") : "";
}

bool OnlineChange::lowers_counter() const {
  if (alteration_.next_number() == 0 || old_.found_next_number_field == nullptr) return false;
  old_.file->info(HA_STATUS_AUTO);
  return alteration_.next_number() < old_.file->stats.auto_increment_value;
}

// The cluster can make these changes, but not quite as MariaDB would.
std::vector<std::string> OnlineChange::differences_from_copy() const {
  std::vector<std::string> differences;
  if (old_.s->primary_key != MAX_KEY && altered_.s->primary_key == MAX_KEY)
    differences.emplace_back("only a copy keeps the rows in the order of their former primary key");
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    const Field& field = **next++;
    if (given.field == nullptr || !is_stored(field) || field.cmp_type() != DECIMAL_RESULT) continue;
    if (field.decimals() < given.field->decimals())
      differences.push_back(
          fmt::format("only a copy reports the values that are rounded in column '{}'", field.field_name.str));
  }
  return differences;
}

bool OnlineChange::can_copy_instead() const {
  THD* thd = old_.in_use;
  if (insists_on_online(thd, statement_) || !settings::allows_copying_alter(thd)) return false;
  // NOCOPY and INSTANT refuse a rebuild anyway, and their error should name the algorithm that is the default.
  if (alteration_.cost() != schema::Cost::rebuilds && !allows_copy(thd, statement_)) return false;
  return TableCopy::is_possible() && !changes_key_column(old_, statement_);
}

std::string OnlineChange::reason_for_copy(const Alter_inplace_info& info) {
  THD* thd = old_.in_use;
  if (altered_.s->sequence != nullptr && old_.s->sequence == nullptr)
    return "a table cannot become a sequence in place";
  // Whoever insists on an online change gets an error for a value that does not fit, whatever the sql_mode.
  const bool insists = insists_on_online(thd, statement_);
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    const Field& field = **next++;
    if (given.field == nullptr) continue;
    if (std::string reason = reason_in_column(*given.field, field, insists || thd->is_strict_mode()); !reason.empty())
      return reason;
  }
  if (may_change_generated_values(altered_, statement_)) return "only a copy can compute a column from a new default";
  const bool tests_checks = (thd->variables.option_bits & OPTION_NO_CHECK_CONSTRAINT_CHECKS) == 0;
  if ((info.handler_flags & ALTER_ADD_PERIOD) != 0 ||
      (tests_checks && ((statement_.flags & ALTER_ADD_CHECK_CONSTRAINT) != 0 || adds_check_that_rows_may_fail())))
    return "only a copy can test the rows against a new CHECK";
  if (info.error_if_not_empty) return "a new column has no value for the old rows";
  if (!alteration_.obstacle().empty()) return alteration_.obstacle();
  if (info.ignore && alteration_.cost() != schema::Cost::instant) return "only a copy can leave rows out";
  const std::vector<std::string> differences = differences_from_copy();
  if (!differences.empty() && can_copy_instead()) return differences.front();
  return !insists && lowers_counter() ? "only a copy can lower the AUTO_INCREMENT counter" : "";
}

bool OnlineChange::must_replace_copy(const Alter_inplace_info& info) const {
  if (!alteration_.obstacle().empty() || info.ignore) return false;
  if (!TableCopy::is_possible()) return true;
  if (!insists_on_online(old_.in_use, statement_) || !changes_key_column(old_, statement_)) return false;
  // The rows that others write meanwhile could break a new rule.
  return (info.handler_flags & (ALTER_STORED_GCOL_EXPR | ALTER_ADD_PERIOD)) == 0 && !adds_check_that_rows_may_fail();
}

// The cluster sorts such dates before all others, so an index cannot have them.
Failure OnlineChange::check_indexed_dates() const {
  std::vector<Field*> dates;
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    const Field& field = **next++;
    Field* old = given.field;
    const bool is_date = field.type() == MYSQL_TYPE_DATE || field.type() == MYSQL_TYPE_DATETIME;
    if (is_date && old != nullptr && (field.flags & ~old->flags & PART_KEY_FLAG) != 0) dates.push_back(old);
  }
  if (dates.empty()) return {};
  return TableRows(old_, TableName::of(alteration_.old())).read([&](std::uint64_t) -> Result<bool> {
    const auto found = std::ranges::find_if(dates, [](Field* date) { return has_zero_month_or_day(*date); });
    if (found == dates.end()) return true;
    return unsupported(
        fmt::format("a date with a zero month or day in the indexed column '{}'", (*found)->field_name.str));
  });
}

// Converts the rows as a copy would, to give the session MariaDB's own error.
void OnlineChange::report_misfit() const {
  THD* thd = old_.in_use;
  const Strictness strictness(thd, Strictness::strict);
  RowConversion conversion(altered_, statement_);
  const auto convert = [&](std::uint64_t number) -> Result<bool> {
    thd->get_stmt_da()->reset_current_row_for_warning(static_cast<int>(number));
    conversion.convert();
    return !thd->is_error();
  };
  (void)TableRows(old_, TableName::of(alteration_.old())).read(convert, TableRows::Order::primary);
}

bool OnlineChange::needs_no_job() const {
  const auto catalog = dictionary().catalog();
  if (!catalog || !alteration_.postponed_keys().empty()) return false;
  const meta::CommandResult trial =
      dry_run(**catalog, {{}, 0, meta::ChangeTable{alteration_.old().name, alteration_.change()}});
  return trial.error == Error::ok && trial.ids.empty();
}

Failure OnlineChange::test_rows() const {
  if (Failure f = check_indexed_dates()) return f;
  if (!replaces_copy_ && alteration_.takes_rows()) return {};
  return test_rows_instead_of_copy(old_, altered_, statement_, alteration_);
}

// The server's other sessions cannot use the new definition before the statement has released the table. So it waits
// for indexes and columns only after that.
Failure OnlineChange::redefine() const {
  THD* thd = old_.in_use;
  const auto await = [thd, name = alteration_.change().table.name, before = dictionary().catalog_version()] {
    return SchemaClient(thd).await_indexes_and_columns(name, before);
  };
  const bool waits_later = alteration_.cost() != schema::Cost::instant && thd->locked_tables_mode == LTM_NONE &&
                           alteration_.postponed_keys().empty();
  if (waits_later) Statement::of(thd).after_publication([thd, await] { end_with(thd, await); });
  if (Failure f = SchemaClient(thd).redefine(alteration_.old(), alteration_.change(), alteration_.next_number()))
    return f;
  return waits_later ? Failure{} : await();
}

Failure OnlineChange::carry_out() {
  Failure failure = redefine();
  const Error e = failure.error;
  const bool is_duplicate = e == Error::unique_violation || e == Error::row_exists;
  if (is_duplicate || e == Error::value_out_of_range || e == Error::null_in_not_null || e == Error::invalid_text)
    report_misfit();
  if (is_duplicate && !old_.in_use->is_error())
    report_duplicate(old_, TableName::of(alteration_.old()), altered_, statement_);
  if (failure) return failure;
  for (const std::string& difference : differences_from_copy())
    warn(old_.in_use, "the change is online, and " + difference);
  return add_postponed_keys(old_.in_use, alteration_);
}

}  // namespace ndb::mariadb
