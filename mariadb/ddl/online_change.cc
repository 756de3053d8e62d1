#include "online_change.h"

#include "connections.h"
#include "duplicates.h"
#include "partitions.h"
#include "row_conversion.h"
#include "schema/instant.h"
#include "schema_client.h"
#include "statement.h"
#include "session.h"
#include "stop_points.h"

namespace ndb::mariadb {
namespace {

using schema::AlterPlan;

bool has_zero_month_or_day(Field& field) {
  MYSQL_TIME time;
  if (field.is_null() || field.get_date(&time, date_mode_t(0))) return false;
  return (time.month == 0 || time.day == 0) && time.year + time.month + time.day != 0;
}

}  // namespace

OnlineChange::OnlineChange(TABLE& old, TABLE& altered, const Alter_info& statement, Alteration alteration,
                           AlterPlan plan)
    : thd_(old.in_use),
      old_(old),
      altered_(altered),
      statement_(statement),
      alteration_(std::move(alteration)),
      plan_(std::move(plan)),
      began_(dictionary().catalog_version()),
      running_(*old.s) {
  NDB_CHECK(plan_.route != AlterPlan::Route::copy);
  NDB_CHECK(alteration_.obstacle().empty());
}

// The cluster sorts such dates before all others, so an index cannot have them.
Failure OnlineChange::check_indexed_dates() const {
  const auto was_ordered = [&](const Field& old) {
    return is_in_ordered_index(alteration_.old(), view_of(old.field_name));
  };
  std::vector<Field*> dates;
  Field** next = altered_.field;
  for (const Create_field& given : items_of(statement_.create_list)) {
    Field& field = **next++;
    Field* old = given.field;
    const bool is_date = field.type() == MYSQL_TYPE_DATE || field.type() == MYSQL_TYPE_DATETIME;
    const bool is_ordered = is_in_ordered_index(alteration_.change().table, view_of(field.field_name));
    if (is_date && old == nullptr && is_ordered) {
      restore_record(&altered_, s->default_values);  // which the old rows get
      if (field.default_value != nullptr) (void)field.default_value->expr->save_in_field(&field, false);
      if (has_zero_month_or_day(field)) dates.push_back(&field);
    }
    if (is_date && old != nullptr && is_ordered && !was_ordered(*old)) dates.push_back(old);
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
  const Strictness strictness(thd_, Strictness::strict);
  RowConversion conversion(altered_, statement_);
  const auto convert = [&](std::uint64_t number) -> Result<bool> {
    thd_->get_stmt_da()->reset_current_row_for_warning(static_cast<int>(number));
    conversion.copy_plain_columns();
    return !thd_->is_error();
  };
  (void)TableRows(old_, TableName::of(alteration_.old())).read(convert, TableRows::Order::primary);
}

// The cluster has tested neither generated columns nor zero dates, so they are not the cause.
Failure OnlineChange::blame_row(Failure failure) const {
  SCOPE_VALUE(thd_->variables.sql_mode, thd_->variables.sql_mode & ~(MODE_NO_ZERO_DATE | MODE_NO_ZERO_IN_DATE));
  const Error e = failure.error;
  const bool is_duplicate = e == Error::unique_violation || e == Error::row_exists;
  if (is_duplicate || e == Error::value_out_of_range || e == Error::null_in_not_null || e == Error::invalid_text)
    report_misfit();
  if (is_duplicate && !thd_->is_error()) report_duplicate(old_, TableName::of(alteration_.old()), altered_, statement_);
  return failure;
}

// Without one, the cluster changes the definition at once, and only then builds indexes or moves columns.
bool OnlineChange::needs_job() const {
  if (alteration_.cost() != schema::Cost::reads_rows) return alteration_.cost() == schema::Cost::rebuilds;
  const auto catalog = dictionary().catalog();
  if (!catalog) return true;
  const meta::CommandResult trial =
      dry_run(**catalog, {{}, 0, meta::ChangeTable{alteration_.old().name, alteration_.change()}});
  return trial.error != Error::ok || !trial.ids.empty();
}

// Other sessions cannot use the table before the statement has released it. The statement's outcome is settled by then,
// whatever becomes of the wait.
void OnlineChange::afterwards(const std::function<Failure()>& await) const {
  Statement::of(thd_).after_publication([thd = thd_, await] {
    thd_proc_info(thd, "altering table");
    if (const Failure failure = await()) warn(thd, failure.sentence());
    end_change(thd);
    forget_old_definitions(thd);
  });
}

// Under LOCK TABLES, the writers of the children may be waiting for this session.
Failure OnlineChange::close_gate(AlterPlan::Gate moment) {
  if (plan_.gate != moment || thd_->locked_tables_mode != LTM_NONE) return {};
  auto lock = ClusterLock::take(thd_, {servers::Resource::gate_of(alteration_.old().name)});
  if (lock) gate_ = std::move(*lock);
  return lock.failure();
}

Failure OnlineChange::redefine() {
  const Failure failure =
      SchemaClient(thd_).redefine(alteration_.old(), alteration_.change(), alteration_.next_number());
  if (failure) return blame_row(failure);
  is_committed_ = true;
  return {};
}

Failure OnlineChange::drop_empty_partitions() {
  if (Failure f = SchemaClient(thd_).reach()) return f;
  if (Failure f = removal_->lock_table()) return f;
  // A replica must get the partition's former rows and their deletion while it still has that partition.
  const auto cluster = Session::of(thd_).connection();
  if (Failure f = cluster ? (*cluster)->wait_for_record(limits::kClientDeadline) : cluster.failure()) return f;
  return redefine();
}

Failure OnlineChange::run_job() {
  thd_progress_init(thd_, 1);
  SCOPE_EXIT([this] { thd_progress_end(thd_); });
  SchemaClient client(thd_);
  if (!client.can_hold()) {
    if (Failure f = check_indexed_dates()) return f;
    return redefine();
  }
  // The job would wait for the present writers of the children, too, but knows no lock_wait_timeout.
  if (!alteration_.old().children.empty() && thd_->locked_tables_mode == LTM_NONE && !thd_->slave_thread) {
    if (Failure f = ClusterLock::take(thd_, {servers::Resource::gate_of(alteration_.old().name)}).failure()) return f;
  }
  const Result<std::uint64_t> job = client.start_held(alteration_.old(), alteration_.change());
  if (!job || *job == 0) return job.failure();
  held_job_ = *job;
  afterwards([thd = thd_, id = *job] { return SchemaClient(thd).await_end_of(id); });
  if (Failure f = stop_point(thd_, "alter.job_started")) return f;
  if (Failure f = client.await_verified(held_job_)) return blame_row(std::move(f));
  return close_gate(AlterPlan::Gate::at_commit);
}

Failure OnlineChange::prepare() {
  if (plan_.waits >= AlterPlan::Waits::writers) {
    const servers::Mode mode = plan_.waits == AlterPlan::Waits::all ? servers::Mode::exclusive : servers::Mode::shared;
    if (Failure f = lock_for_change(thd_, {servers::Resource::of(alteration_.old(), mode)})) return f;
  }
  if ((statement_.partition_flags & ALTER_PARTITION_DROP) != 0) {
    if (Failure f = removal_.emplace(old_, alteration_.old()).check_is_empty(statement_)) return f;
  }
  if (Failure f = check_default_keeps_rows(statement_, old_, altered_)) return f;
  if (!plan_.begins_late && needs_job()) {
    if (Failure f = run_job()) return f;
  }
  if (Failure f = is_committed_ ? Failure{} : check_indexed_dates()) return f;  // a job keeps new ones out
  return stop_point(thd_, "alter.prepared");
}

Failure OnlineChange::commit() {
  if (Failure f = stop_point(thd_, "alter.locked")) return f;
  Failure failure;
  if (removal_) {
    failure = drop_empty_partitions();
  } else if (held_job_ != 0) {
    failure = SchemaClient(thd_).commit_held(alteration_.old(), held_job_, alteration_.next_number());
  } else if (!is_committed_) {
    failure = redefine();
  }
  if (failure) return failure;
  for (const std::string& warning : plan_.warnings) warn(thd_, warning);
  if (schema::drops_long_column(alteration_.old(), alteration_.change())) {
    afterwards([thd = thd_, name = alteration_.change().table.name] {
      const auto cluster = connections().get(thd);  // the one that has its table locks
      return cluster ? schema::remove_dropped_parts(**cluster, name) : cluster.failure();
    });
  }
  if (plan_.route == AlterPlan::Route::instant) return {};
  const auto await = [thd = thd_, name = alteration_.change().table.name, began = began_] {
    return SchemaClient(thd).await_indexes_and_columns(name, began);
  };
  if (thd_->locked_tables_mode == LTM_NONE) {
    afterwards(await);
  } else if (const Failure late = await()) {  // MariaDB is about to open the table for the rest of the lock
    warn(thd_, late.sentence());
  }
  return {};
}

}  // namespace ndb::mariadb
