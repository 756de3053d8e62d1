#include "alter_facts.h"

#include <rpl_mi.h>

#include <set>

#include "admin/schema.h"
#include "conversions.h"
#include "definition.h"
#include "departures.h"
#include "innodb_route.h"
#include "key_columns.h"
#include "meta/online_copies.h"
#include "meta/rebuild.h"
#include "partition_move.h"
#include "partition_removal.h"
#include "partitions.h"
#include "row_conversion.h"
#include "schema_client.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

using schema::AlterFacts;
using DoubtKind = schema::Doubt::Kind;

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

// The same text then means something else.
bool uses_name_of_other_column(const TABLE& old, TABLE& altered, Virtual_column_info& expression,
                               const Alter_info& statement) {
  const auto fields = items_of(statement.create_list);
  return std::ranges::any_of(fields_in(altered, expression), [&](uint f) {
    const Create_field& given = fields[f];
    return std::ranges::any_of(std::span(old.field, old.s->fields), [&](const Field* was) {
      return was != given.field && same_identifier(was->field_name.str, given.field_name.str);
    });
  });
}

// A column that is no longer generated keeps its values, too.
bool has_same_expression(const Field& old, const Field& field, const Alter_info& statement) {
  if (field.vcol_info == nullptr) return true;
  if (old.vcol_info == nullptr) return false;
  if (uses_name_of_other_column(*old.table, *field.table, *field.vcol_info, statement)) return false;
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

bool is_old_check(Virtual_column_info& check, TABLE& old, TABLE& altered, const Alter_info& statement) {
  const std::string text = expression_of(check);
  const std::vector<uint> used = fields_in(altered, check);
  return std::ranges::any_of(checks_of(old), [&](Virtual_column_info* passed) {
    if (text != expression_of(*passed) && text != with_new_names(*passed, statement)) return false;
    if (!uses_name_of_other_column(old, altered, check, statement)) return true;
    // Where names pass from one column to another, only a single column is sure to have kept its place.
    const Field* origin = used.size() == 1 ? items_of(statement.create_list)[used.front()].get().field : nullptr;
    return origin != nullptr && fields_in(old, *passed) == std::vector<uint>{origin->field_index};
  });
}

// A CHECK that uses only new columns with constant defaults has one outcome for all old rows.
bool may_refuse_old_rows(Virtual_column_info& check, TABLE& altered, const Alter_info& statement) {
  const auto fields = items_of(statement.create_list);
  const std::vector<uint> used = fields_in(altered, check);
  const auto varies = [&](uint f) {
    const Field& field = *altered.field[f];
    return fields[f].get().field != nullptr || has_default_for_each_row(field) || field.vcol_info != nullptr;
  };
  if (std::ranges::any_of(used, varies)) return true;
  const auto is_its_type = [&](uint f) {  // InnoDB leaves a new JSON column empty in the old rows
    return altered.field[f]->check_constraint == &check && expression_of(check).starts_with("json_valid(");
  };
  if (std::ranges::any_of(used, is_its_type)) return false;
  const Strictness quiet(altered.in_use, Strictness::silent);
  restore_record(&altered, s->default_values);
  for (const uint f : used) {
    Field* field = altered.field[f];
    if (field->default_value != nullptr) (void)field->default_value->expr->save_in_field(field, false);
  }
  return !check.expr->val_bool() && !check.expr->null_value;
}

std::vector<std::size_t> new_checks_that_rows_may_fail(TABLE& old, TABLE& altered, const Alter_info& statement) {
  std::vector<std::size_t> numbers;
  const std::span<Virtual_column_info*> checks = checks_of(altered);
  for (std::size_t number = 0; number < checks.size(); number++) {
    if (is_old_check(*checks[number], old, altered, statement)) continue;
    if (may_refuse_old_rows(*checks[number], altered, statement)) numbers.push_back(number);
  }
  return numbers;
}

// An index or a partition follows from it, so the cluster's copy of such a value has to stay right.
bool decides_place_of_row(const Field& field) {
  TABLE& altered = *field.table;
  for (Field** f = altered.vfield; f != nullptr && *f != nullptr; f++) {
    if ((*f)->stored_in_db() || (!is_stored(**f) && ((*f)->flags & FIELD_IN_PART_FUNC_FLAG) == 0)) continue;
    if (std::ranges::count(fields_in(altered, *(*f)->vcol_info), field.field_index) != 0) return true;
  }
  return (field.flags & FIELD_IN_PART_FUNC_FLAG) != 0;
}

// Virtual columns count, since a rule may use them.
bool is_used_by_rule(const Field& field) {
  TABLE& altered = *field.table;
  const auto uses_it = [&](Virtual_column_info* expression) {
    return std::ranges::count(fields_in(altered, *expression), field.field_index) != 0;
  };
  for (Field** f = altered.vfield; f != nullptr && *f != nullptr; f++) {
    if (uses_it((*f)->vcol_info) && (is_stored(**f) || is_used_by_rule(**f))) return true;
  }
  return (field.flags & FIELD_IN_PART_FUNC_FLAG) != 0 || std::ranges::any_of(checks_of(altered), uses_it);
}

void examine_column(const Field& old, const Field& field, const Alter_info& statement, AlterFacts* facts) {
  using enum schema::Doubt::Kind;
  const auto doubt = [&](DoubtKind kind, const char* what) {
    facts->doubts.push_back({kind, fmt::format("only a copy {} column '{}'", what, field.field_name.str)});
  };
  const Conversion conversion = conversion_of(old, field, old.table->in_use->variables.sql_mode);
  const bool keeps_type = conversion == Conversion::none;
  if (!is_stored(field)) {
    if (!keeps_type) doubt(unchecked, "can test the values of");
    const bool keeps_values = keeps_type && has_same_expression(old, field, statement);
    if (keeps_values || !is_used_by_rule(field)) return;
    doubt(rows, "can compute what depends on");
    facts->innodb_copies = true;  // it might not, and would then break that rule
    return;
  }
  if (!has_same_expression(old, field, statement)) {
    doubt(rows, "can compute");
    facts->innodb_copies = true;
  } else if (!is_stored(old)) {
    doubt(rows, "can compute");
  }
  if (field.unireg_check == Field::NEXT_NUMBER && old.unireg_check != Field::NEXT_NUMBER) doubt(rows, "can number");
  const bool loses_null = old.real_maybe_null() && !field.real_maybe_null();
  // InnoDB changes a collation in place, and then neither tests a CHECK nor computes a stored column.
  const auto has_dependents = facts->innodb_copies ? is_used_by_rule : decides_place_of_row;
  if (conversion == Conversion::needs_copy || (loses_null && field.type() == MYSQL_TYPE_TIMESTAMP) ||
      (!keeps_type && (field.vcol_info != nullptr || has_dependents(field))))
    doubt(rows, "can convert");
  if (conversion == Conversion::may_refuse || loses_null) doubt(misfit, "can adjust the values of");
  if (field.cmp_type() == DECIMAL_RESULT && field.decimals() < old.decimals())
    doubt(difference, "reports the values that are rounded in");
  if (field.charset() != old.charset()) facts->restricts_rows = true;  // two keys may become equal
}

// The cluster stores a very wide column like TEXT, and does not know its length.
bool shrinks_unseen(const Field& old, const Field& field, const meta::Table& target) {
  const int column = target.column(view_of(field.field_name));
  if (column < 0 || (field.flags & BLOB_FLAG) != 0) return false;
  return is_long(target.columns[static_cast<std::size_t>(column)].type) &&
         conversion_of(old, field, old.table->in_use->variables.sql_mode) == Conversion::may_refuse;
}

bool lowers_counter(TABLE& old, std::uint64_t next_number) {
  if (next_number == 0 || old.found_next_number_field == nullptr) return false;
  old.file->info(HA_STATUS_AUTO);
  return next_number < old.file->stats.auto_increment_value;
}

// A copy needs the same room as a rebuild, which a management server can plan.
bool affords_copy_of(TABLE& old, const meta::Table& t, const Alter_info& statement) {
  meta::Table rebuilt = t;
  rebuilt.revision = meta::kNextRevision;
  SchemaClient client(old.in_use);
  const auto reply = admin::redefine_table(client, rebuilt, t, true);
  const auto plan = reply ? view::JsonValue::parse(reply->bulk) : reply.failure();
  if (!plan || (*plan)["method"].text != "rebuild") return false;
  if ((*plan)["rows"].number() <= schema::kAffordableRows) return true;
  const Result<bool> has_rows = PartitionRemoval(old, t).has_rows(statement);
  return !has_rows || *has_rows;
}

bool can_follow_writers(const THD& thd) {
  const auto catalog = dictionary().catalog();
  if (thd.locked_tables_mode != LTM_NONE || !catalog) return false;
  // A replica would begin a blocking copy at the first of the two events, and never get past the writes between them.
  if (thd.variables.binlog_alter_two_phase && (thd.variables.option_bits & OPTION_BIN_LOG) != 0) return false;
  if ((*catalog)->feature_level < meta::kLevelWithOnlineCopies) return false;
  const auto has_no_feed = [](const meta::ConfigNode& node) {
    const auto diskless = node.values.find("Diskless");
    return diskless != node.values.end() && diskless->second == "1";
  };
  const meta::StoredConfig* config = (*catalog)->config();
  return config == nullptr || std::ranges::none_of(config->nodes, has_no_feed);
}

AlterFacts::Subject subject_of_alteration(const TABLE& old, const Alter_info& statement) {
  using enum AlterFacts::Subject;
  const LEX& lex = *old.in_use->lex;
  const handlerton* after = engine_after_alteration(old.in_use);
  if (!is_ours(old.s->db_type()) || (after != nullptr && !is_ours(after))) return engine;
  if (exchanges_partition(lex) || converts_partition(lex)) return moved_partition;
  if ((statement.partition_flags & ALTER_PARTITION_DROP) != 0) return dropped_partition;
  if ((statement.partition_flags & ALTER_PARTITION_TRUNCATE) != 0) return emptied_partition;
  if ((statement.partition_flags & ALTER_PARTITION_REBUILD) != 0) return memory;
  if (statement.partition_flags != 0) return definition;
  if (statement.flags == ALTER_RECREATE) return placement;  // FORCE is the plain spelling of REORGANIZE PARTITION
  return (statement.flags & ~ALTER_KEYS_ONOFF) == ALTER_RENAME ? name : definition;
}

}  // namespace

bool orders_rows(const LEX& lex) {
  return lex.sql_command == SQLCOM_ALTER_TABLE && (lex.alter_info.flags & ALTER_ORDER) != 0;
}

AlterFacts facts_of_statement(const TABLE& old, const Alter_info& statement) {
  static_assert(Alter_info::ALTER_TABLE_ALGORITHM_INSTANT == static_cast<int>(AlterFacts::Algorithm::instant));
  static_assert(Alter_info::ALTER_TABLE_LOCK_EXCLUSIVE == static_cast<int>(AlterFacts::Lock::exclusive));
  THD* thd = old.in_use;
  const uint event = thd->rgi_slave != nullptr ? thd->rgi_slave->gtid_ev_flags_extra : 0;
  return {.subject = subject_of_alteration(old, statement),
          .algorithm = static_cast<AlterFacts::Algorithm>(statement.algorithm(thd)),
          .lock = static_cast<AlterFacts::Lock>(statement.requested_lock),
          .ignores = thd->lex->ignore,
          .reorders_rows = orders_rows(*thd->lex) || moves_partitions(statement),
          .is_strict = thd->is_strict_mode(),
          .may_copy_implicitly = settings::allows_copying_alter(thd) || !is_ours(old.s->db_type()),
          .awaits_primary = (event & Gtid_log_event::FL_START_ALTER_E1) != 0,
          .has_children = old.file->referenced_by_foreign_key(),
          .can_follow_writers = can_follow_writers(*thd)};
}

AlterFacts facts_of_change(TABLE& old, TABLE& altered, const Alter_inplace_info& info, const Alteration& alteration) {
  using enum schema::Doubt::Kind;
  const Alter_info& statement = *info.alter_info;
  AlterFacts facts = facts_of_statement(old, statement);
  const auto has = [&](alter_table_operations flags) { return (info.handler_flags & flags) != 0; };
  const auto doubt = [&](DoubtKind kind, std::string reason) { facts.doubts.push_back({kind, std::move(reason)}); };
  if (altered.s->sequence != nullptr) doubt(obstacle, "a table cannot become a sequence in place");
  facts.innodb_copies = innodb_copies(old, altered, info);
  facts.tested_virtual_columns = innodb_computed_columns(old, altered, info);
  Field** next = altered.field;
  for (const Create_field& given : items_of(statement.create_list)) {
    const Field& field = **next++;
    if (given.field != nullptr) examine_column(*given.field, field, statement, &facts);
    if (given.field != nullptr && shrinks_unseen(*given.field, field, alteration.target()))
      doubt(rows, fmt::format("only a copy can test the lengths in column '{}'", field.field_name.str));
  }
  if (may_change_generated_values(altered, statement))
    doubt(rows, "only a copy can compute a column from a new default");
  facts.tested_checks = new_checks_that_rows_may_fail(old, altered, statement);
  const bool adds_check = !facts.tested_checks.empty();
  const bool tests_checks = (old.in_use->variables.option_bits & OPTION_NO_CHECK_CONSTRAINT_CHECKS) == 0;
  if (has(ALTER_ADD_PERIOD) || (tests_checks && (adds_check || has(ALTER_ADD_CHECK_CONSTRAINT))))
    doubt(rows, "only a copy can test the rows against a new CHECK");
  if (!keeps_all_rows(statement, altered.part_info)) doubt(rows, "only a copy can test the rows against new bounds");
  if (sets_invalid_function(statement, altered.part_info))
    doubt(obstacle, "only a copy judges the partitions' function");
  if (info.error_if_not_empty) doubt(rows, "a new column has no value for the old rows");
  if (!alteration.obstacle().empty()) doubt(obstacle, alteration.obstacle());
  if (altered.s->primary_key == MAX_KEY && orders_rows(*old.in_use->lex)) doubt(obstacle, "only a copy can sort rows");
  if (altered.s->primary_key == MAX_KEY && old.s->primary_key != MAX_KEY)
    doubt(difference, "only a copy keeps the rows in the order of their former primary key");
  if (has(ALTER_ADD_UNIQUE_INDEX | ALTER_ADD_PK_INDEX | ALTER_ADD_FOREIGN_KEY) || !facts.doubts.empty())
    facts.restricts_rows = true;
  if (lowers_counter(old, alteration.next_number())) doubt(counter, "only a copy can lower the AUTO_INCREMENT counter");

  if (facts.subject == AlterFacts::Subject::dropped_partition)
    facts.affords_copy = affords_copy_of(old, alteration.old(), statement);
  facts.splits_default = splits_default_partition(statement, old);
  facts.cost = alteration.obstacle().empty() ? alteration.cost() : schema::Cost::rebuilds;
  facts.key_columns = examine_key_columns(old, altered, statement);
  facts.redirects_key = alteration.redirects_key();
  return facts;
}

}  // namespace ndb::mariadb
