#include "new_rules.h"

#include <set>

#include "definition.h"
#include "duplicates.h"
#include "partitions.h"
#include "row_conversion.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

const Failure kRowRefused{Error::check_violation, {}};  // the session has MariaDB's own error

std::span<Virtual_column_info*> checks_of(const TABLE& form) {
  std::size_t count = 0;
  while (form.check_constraints != nullptr && form.check_constraints[count] != nullptr) count++;
  return {form.check_constraints, count};
}

std::string expression_of(Virtual_column_info& check) {
  String text;
  text.set_charset(system_charset_info);
  check.print(&text);
  return {text.ptr(), text.length()};
}

std::string with_column_renamed(std::string expression, const Field& from, const LEX_CSTRING& to) {
  const std::string was = fmt::format("`{}`", view_of(from.field_name)), is = fmt::format("`{}`", view_of(to));
  for (std::size_t at = 0; (at = expression.find(was, at)) != std::string::npos; at += is.size())
    expression.replace(at, was.size(), is);
  return expression;
}

// The cluster knows no UNSIGNED fractions and no FLOAT(M,D), so it leaves such values as they are.
bool is_narrower(const Field& old, const Field& field) {
  const bool real = field.cmp_type() == REAL_RESULT;
  if (!real && field.cmp_type() != DECIMAL_RESULT) return false;
  if (field.is_unsigned() && !old.is_unsigned()) return true;
  return real && field.decimals() < FLOATING_POINT_DECIMALS &&
         (old.decimals() != field.decimals() || old.field_length > field.field_length);
}

}  // namespace

NewRules::NewRules(TABLE& old, TableName name, TABLE& altered, const Alter_info& statement)
    : old_(old),
      altered_(altered),
      name_(std::move(name)),
      statement_(statement),
      bounds_(!keeps_all_rows(statement, old.part_info, altered.part_info)),
      drops_partitions_((statement.partition_flags & ALTER_PARTITION_DROP) != 0) {
  if ((old.in_use->variables.option_bits & OPTION_NO_CHECK_CONSTRAINT_CHECKS) == 0) find_checks();
  find_narrowed_numbers();
  find_recoded_texts();
}

void NewRules::find_checks() {
  const auto fields = items_of(statement_.create_list);
  std::set<std::string> passed;
  for (Virtual_column_info* check : checks_of(old_)) passed.insert(expression_of(*check));
  for (const Create_field& given : fields) {
    if (given.field != nullptr && given.field->check_constraint != nullptr)
      passed.insert(with_column_renamed(expression_of(*given.field->check_constraint), *given.field, given.field_name));
  }
  MY_BITMAP* const read_set = std::exchange(altered_.read_set, &altered_.tmp_set);
  bitmap_clear_all(altered_.read_set);
  for (Virtual_column_info* check : checks_of(altered_)) {
    if (passed.contains(expression_of(*check))) continue;
    checks_ = Checks::of_new_columns;
    check->expr->walk(&Item::register_field_in_read_map, true, nullptr);
  }
  for (uint f = 0; f < fields.size(); f++) {
    if (bitmap_is_set(altered_.read_set, f) && fields[f].get().field != nullptr) checks_ = Checks::of_old_columns;
  }
  altered_.read_set = read_set;
}

void NewRules::find_narrowed_numbers() {
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    Field* field = *next++;
    if (given.field != nullptr && field->vcol_info == nullptr && is_narrower(*given.field, *field))
      narrowed_.push_back(field);
  }
}

void NewRules::find_recoded_texts() {
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    const Field* field = *next++;
    Field* old = given.field;
    if (old == nullptr || !old->stored_in_db() || !old->has_charset() || old->get_typelib() != nullptr ||
        collation_of(old->charset()) || my_charset_same(old->charset(), field->charset()) != 0)
      continue;
    if (TextCodec(old->charset(), TextCodec::Escapes::yes).uses_escapes()) recoded_.push_back(old);
  }
}

// The cluster would take an escape into the new character set as it is.
Failure NewRules::test_recoded_texts() const {
  for (Field* field : recoded_) {
    String buffer;
    const String* text = field->is_null() ? &buffer : field->val_str(&buffer);
    if (TextCodec(field->charset(), TextCodec::Escapes::yes).needs_escape({text->ptr(), text->length()})) {
      return unsupported(
          fmt::format("converting column '{}', which has a character without a code of its own in "
                      "Unicode; copy the rows with INSERT .. SELECT",
                      field->field_name.str));
    }
  }
  return {};
}

// Stores each number again, which rounds it and tests its range. True: one of them has changed.
bool NewRules::fit_numbers() {
  bool changed = false;
  for (Field* field : narrowed_) {
    if (field->is_null()) continue;
    const std::string before(view_of(field->ptr, field->pack_length()));
    my_decimal buffer;
    field->cmp_type() == REAL_RESULT ? field->store(field->val_real())
                                     : field->store_decimal(field->val_decimal(&buffer));
    changed = changed || before != view_of(field->ptr, field->pack_length());
  }
  if (!narrowed_.empty()) compute_generated_columns(altered_);
  return changed;
}

Result<bool> NewRules::test_record() {
  fit_numbers();
  if (checks_ != Checks::none) altered_.verify_constraints(false);
  if (bounds_ && !drops_partitions_ && !old_.in_use->is_error() && check_partition(altered_) != 0)
    altered_.part_info->print_no_partition_found(&altered_, MYF(0));
  return old_.in_use->is_error() ? Result<bool>(kRowRefused) : true;
}

// New columns are the same in all rows, so one row stands for all.
Failure NewRules::test_before() {
  const Strictness strictness(old_.in_use, Strictness::as_sql_mode);
  RowConversion conversion(altered_, statement_);
  const auto test = [&](std::uint64_t number) -> Result<bool> {
    old_.in_use->get_stmt_da()->reset_current_row_for_warning(static_cast<int>(number));
    if (Failure f = test_recoded_texts()) return f;
    conversion.convert();
    const Result<bool> passed = test_record();
    return passed ? needs_rebuild() || !recoded_.empty() : passed;
  };
  if (Failure f = TableRows(old_, name_).read(test, TableRows::Order::primary)) return f;
  const bool in_a_key = std::ranges::any_of(narrowed_, [](const Field* f) { return (f->flags & PART_KEY_FLAG) != 0; });
  return in_a_key && report_duplicate(old_, name_, altered_, statement_) ? kRowRefused : Failure{};
}

// The first test has given the warnings.
Failure NewRules::test_afterwards(bool reversible) {
  THD* thd = old_.in_use;
  const bool refuses_numbers = !narrowed_.empty() && thd->is_strict_mode();
  if (!refuses_numbers && (drops_partitions_ || !excludes_rows())) return {};
  const Strictness strictness(thd, refuses_numbers ? Strictness::as_sql_mode : Strictness::silent);
  Failure failure = TableRows(altered_, name_).read([&](std::uint64_t number) {
    thd->get_stmt_da()->reset_current_row_for_warning(static_cast<int>(number));
    compute_generated_columns(altered_);
    return test_record();
  });
  if (failure && !reversible) {
    push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_WARNING_NOT_COMPLETE_ROLLBACK,
                 "NDB has altered the table, but rows that were written meanwhile may not fit it");
  }
  return failure;
}

Failure NewRules::carry_out(Alteration& alteration) {
  if (Failure f = reads_rows() && !drops_partitions_ ? test_before() : Failure{}) return f;
  if (Failure f = alteration.carry_out()) {
    if (f.error == Error::unique_violation || f.error == Error::row_exists)
      report_duplicate(old_, name_, altered_, statement_);
    return f;
  }
  if (!needs_rebuild()) return {};
  Failure failure = alteration.lock_out_old_writers();
  if (!failure) failure = test_afterwards(alteration.is_reversible());
  if (failure && alteration.is_reversible()) alteration.undo();
  if (failure || (narrowed_.empty() && !drops_partitions_)) return failure;
  const Strictness quiet(old_.in_use, Strictness::silent);
  return TableRows(altered_, name_).change([&] {
    compute_generated_columns(altered_);
    if (drops_partitions_ && check_partition(altered_) != 0) return TableRows::Verdict::remove;
    return fit_numbers() ? TableRows::Verdict::update : TableRows::Verdict::keep;
  });
}

}  // namespace ndb::mariadb
