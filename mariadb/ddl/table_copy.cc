#include "table_copy.h"

#include "copy_facts.h"
#include "definition.h"
#include "errors.h"
#include "ha_ndb.h"
#include "meta/names.h"
#include "online_copy.h"
#include "os/files.h"
#include "partitions.h"
#include "schema/alter_plan.h"
#include "schema_client.h"
#include "session.h"
#include "statement.h"
#include "stop_points.h"

namespace ndb::mariadb {
namespace {

Failure altered_meanwhile(const meta::Table& t) {
  return {Error::version_moved, fmt::format("table \"{}\" was altered meanwhile", t.name)};
}

std::set<std::vector<std::string>> referenced_columns(const meta::Table& t) {
  std::set<std::vector<std::string>> all;
  const auto catalog = dictionary().catalog();
  for (const std::string& name : t.children) {
    const meta::Table* child = catalog ? (*catalog)->table(name) : nullptr;
    if (child == nullptr) continue;
    for (const meta::Table* version : {child, child->alteration.target.get()}) {
      if (version == nullptr) continue;
      for (const meta::ForeignKey& key : version->foreign) {
        if (same_name(key.parent, t.name)) all.insert(key.parent_columns);
      }
    }
  }
  return all;
}

TableId id_of_copy(const meta::Table& t) {  // 0: it has none
  const auto catalog = dictionary().catalog();
  const meta::Table* copy = catalog ? (*catalog)->table(copy_name(t)) : nullptr;
  return copy != nullptr ? copy->id : 0;
}

// The cluster would do that, too, but the next statement might come first.
Failure drop_unfinished_copy(THD* thd, TableId id) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  const meta::Table* copy = (*catalog)->table(id);
  const Failure failure = copy != nullptr ? SchemaClient(thd).drop(*copy, true) : Failure{};
  return failure.error == Error::no_such_table ? Failure{} : failure;
}

// MariaDB has counted a row each time that it has copied it.
void subtract_from_answer(THD* thd, std::uint64_t rows) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  if (rows == 0 || !answer.is_ok() || answer.affected_rows() < rows) return;
  const ulonglong counted = answer.affected_rows();
  char text[MYSQL_ERRMSG_SIZE];
  my_snprintf(text, sizeof text, ER_THD(thd, ER_INSERT_INFO), static_cast<ulong>(counted - rows), 0UL,
              static_cast<ulong>(answer.current_statement_warn_count()));
  answer.reset_diagnostics_area();
  thd->affected_rows -= counted;  // my_ok() adds to it
  my_ok(thd, counted - rows, 0, text);
}

}  // namespace

meta::Table named_as_copy(meta::Table t) {
  place(&t, std::string(t.database), std::string(own_name(t)) + std::string(meta::kCopySuffix));
  return t;
}

Failure check_is_no_copy(const TableName& name) {
  if (!name.table.ends_with(meta::kCopySuffix)) return {};
  return unsupported(fmt::format("names that end in '{}'", meta::kCopySuffix));
}

Failure await_readers(TABLE& table) {
  THD* thd = table.in_use;
  if (thd->locked_tables_mode != LTM_NONE) return {};
  const auto timeout = static_cast<double>(thd->variables.lock_wait_timeout);
  return {
      thd->mdl_context.upgrade_shared_lock(table.mdl_ticket, MDL_EXCLUSIVE, timeout) ? Error::row_locked : Error::ok,
      {}};
}

Failure begin_arrival(const TABLE& source, const meta::Table& copy) {
  if (Failure f = plan_copy(source)) return f;
  SchemaClient client(source.in_use);
  if (!client.can_hold()) return client.create(copy);
  if (Failure f = client.create_held(copy)) return f;
  notes_of(source.in_use).arrival = copy.name;
  return stop_point(source.in_use, "copy.begun");
}

Failure complete_arrival(THD* thd) {
  const std::optional<std::string> copy = std::exchange(notes_of(thd).arrival, {});
  if (!copy) return {};
  if (TABLE* source = thd->lex->query_tables->table) {
    if (Failure f = await_readers(*source)) return f;
  }
  if (Failure f = stop_point(thd, "copy.filled")) return f;
  return SchemaClient(thd).keep(*copy);
}

TableCopy* TableCopy::of(THD* thd) {
  Statement* statement = Statement::existing(thd);
  return statement != nullptr ? statement->copy().get() : nullptr;
}

TableCopy::TableCopy(TABLE& source, meta::Table old)
    : source_(source), thd_(source.in_use), old_(std::move(old)), referenced_(referenced_columns(old_)) {}
TableCopy::~TableCopy() = default;

TableCopy* TableCopy::give_to_statement(std::unique_ptr<TableCopy> copy) {
  Statement& statement = Statement::of(copy->thd_);
  statement.copy() = std::move(copy);
  statement.finally([&statement] {
    const std::unique_ptr<TableCopy> ending = std::move(statement.copy());
    if (ending != nullptr) ending->end();
  });
  return statement.copy().get();
}

Result<TableCopy*> TableCopy::begin(TABLE& source, const meta::Table& old, const std::vector<std::string>& parents,
                                    const std::optional<meta::LockedTable>& companion) {
  if (Failure f = plan_copy(source)) return f;
  std::unique_ptr<TableCopy> copy(new TableCopy(source, old));
  if (Failure f = copy->claim_table()) return f;
  if (Failure f = copy->lock_table(parents, companion)) return f;
  if (Failure f = copy->check_is_unaltered()) return f;
  return give_to_statement(std::move(copy));
}

Result<TableCopy*> TableCopy::begin_online(TABLE& source, const client::Table& old, std::vector<std::string> parents) {
  std::unique_ptr<TableCopy> copy(new TableCopy(source, old.definition()));
  if (Failure f = copy->claim_table()) return f;
  if (Failure f = copy->check_is_unaltered()) return f;
  if (!SchemaClient(source.in_use).can_hold()) return static_cast<TableCopy*>(nullptr);
  auto online = OnlineCopy::begin(source, old, parents, std::bind_front(&TableCopy::stop_writers, copy.get(), parents));
  if (online.error() == Error::no_feed || online.error() == Error::no_read_right)
    return static_cast<TableCopy*>(nullptr);
  if (!online) return online.failure();
  copy->online_ = std::move(*online);
  return give_to_statement(std::move(copy));
}

// Nobody else alters it from now on. OPTIMIZE TABLE has not claimed its name.
Failure TableCopy::claim_table() {
  if (thd_->locked_tables_mode == LTM_NONE) {
    if (Failure f = lock_for_change(thd_, {servers::Resource::of(old_, servers::Mode::upgradable)})) return f;
  }
  (void)dictionary().refresh_if_in_contact(os::monotonic_now());
  const TableId earlier = id_of_copy(old_);
  if (earlier == 0) return {};
  // Clients do not see holds. The lock accepts a copy that a statement has left, and refuses that of a restore.
  if (Failure f = lock_table({}, {})) return f;
  lock_.reset();
  return drop_unfinished_copy(thd_, earlier);
}

Failure TableCopy::lock_table(const std::vector<std::string>& parents,
                              const std::optional<meta::LockedTable>& companion) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  std::vector<meta::LockedTable> tables{{old_.name, meta::TableLockMode::alter}};
  if (companion) tables.push_back(*companion);
  for (const std::string& parent : parents) {
    if ((*catalog)->table(parent) != nullptr) tables.push_back({parent, meta::TableLockMode::read});
  }
  const auto cluster = Session::of(thd_).connection();
  auto lock = cluster ? HeldLock::take(thd_, *cluster, std::move(tables)) : cluster.failure();
  if (!lock) return lock.failure();
  lock_ = std::move(*lock);
  return {};
}

// During an online copy, parents may get other names. The exchange follows them.
Failure TableCopy::check_is_unaltered() const {
  const auto catalog = dictionary().catalog();
  const meta::Table* now = catalog ? (*catalog)->table(old_.name) : nullptr;
  if (now == nullptr || now->id != old_.id) return altered_meanwhile(old_);
  if (now->server_image != old_.server_image || now->columns != old_.columns) return altered_meanwhile(old_);
  if (!std::ranges::includes(referenced_, referenced_columns(*now))) {
    return {Error::version_moved,
            fmt::format("a new foreign key refers to table \"{}\"; repeat the statement", old_.name)};
  }
  if (online_ == nullptr) return now->foreign == old_.foreign ? Failure{} : altered_meanwhile(old_);
  const bool has_same_keys =
      std::ranges::equal(now->foreign, old_.foreign, {}, &meta::ForeignKey::name, &meta::ForeignKey::name);
  if (!has_same_keys || tested_keys_.have_lost_parent(*now)) return altered_meanwhile(old_);
  return now->checks == old_.checks ? Failure{} : altered_meanwhile(old_);
}

Failure TableCopy::stop_writers(const std::vector<std::string>& parents) {
  if (Failure f = lock_table(parents, {})) return f;
  if (Failure f = check_is_unaltered()) return f;
  const meta::Table copy = named_as_copy(result_);
  if (Failure f = SchemaClient(thd_).keep(copy.name)) return f;
  if (!keeps_counter_) return {};
  source_.file->info(HA_STATUS_AUTO);
  const std::uint64_t next_number = source_.file->stats.auto_increment_value;
  return next_number > std::max<std::uint64_t>(result_.first_number, 1) ? raise_counter_of(copy, next_number)
                                                                        : Failure{};
}

Failure TableCopy::test_parents(TableWriter& copy) {
  if (Failure f = copy.commit_rows()) return f;
  const auto cluster = Session::of(thd_).connection();
  return cluster ? tested_keys_.test(**cluster, copy.table().id()) : cluster.failure();
}

void TableCopy::end() {
  if (online_ == nullptr) return;
  subtract_from_answer(thd_, online_->removed_rows());
  if (lock_ != nullptr || copy_ == nullptr) return;
  online_.reset();
  (void)drop_unfinished_copy(thd_, id_of_copy(old_));
}

Failure TableCopy::create(const char* path, meta::Table result, std::size_t first_new_key,
                          const Alter_info& statement) {
  if ((statement.partition_flags & (ALTER_PARTITION_DROP | ALTER_PARTITION_CONVERT_OUT)) != 0) {
    const auto named = named_partitions(statement, source_);
    if (!named) return {Error::bad_definition, {}};
    dropped_partitions_ = *named;
  }
  reorganises_partitions_ = (statement.partition_flags & ALTER_PARTITION_REORGANIZE) != 0;
  only_moves_rows_ = moves_partitions(statement);
  keeps_all_rows_ = !only_moves_rows_ && !thd_->lex->ignore;
  path_ = TableName::of_path(path);
  for (const Create_field& given : items_of(statement.create_list)) origins_.push_back(given.field);
  binlog::CopyFacts facts = facts_of_copy(source_, old_, statement);
  if (online_ != nullptr) facts.has_long_values = old_.has_long_values();  // writers may add the first one
  binlog::describe_copy(old_, facts, &result);
  return create(std::move(result), first_new_key);
}

Failure TableCopy::create(meta::Table result, std::size_t first_new_key) {
  result_ = std::move(result);
  meta::Table copy = named_as_copy(result_);
  copy.foreign.erase(copy.foreign.begin(), copy.foreign.begin() + static_cast<std::ptrdiff_t>(first_new_key));
  // Without a test of the rows, a new key of the table to itself need not fit the old table.
  std::erase_if(copy.foreign, [&](const meta::ForeignKey& key) { return key.unchecked && key.parent == old_.name; });
  if (online_ != nullptr) {
    const auto catalog = dictionary().catalog();
    Result<TestedKeys> keys = catalog ? TestedKeys::take_from(&copy, **catalog) : catalog.failure();
    if (!keys) return keys.failure();
    tested_keys_ = std::move(*keys);
  }
  NDB_CHECK(online_ == nullptr || keeps_all_rows_);
  SchemaClient client(thd_);
  if (Failure f = keeps_all_rows_ ? client.create_copy(copy, old_, online_ != nullptr) : client.create(copy)) return f;
  return stop_point(thd_, "copy.begun");
}

TableName TableCopy::name_at(const char* path) const { return is_at(path) ? name() : TableName::of_path(path); }

TableName TableCopy::name() const {
  TableName name = TableName::of(old_);
  name.table += meta::kCopySuffix;
  return name;
}

void TableCopy::begin_rows(TABLE& copy) {
  copy_ = &copy;
  const StatementNotes& notes = notes_of(thd_);
  if (only_moves_rows_) {  // the partition engine neither computes nor tests anything
    kept_.emplace(source_, copy, origins_, schema::AlterFacts());
  } else if (notes.alter_plan->keeps_values) {
    kept_.emplace(source_, copy, origins_, *notes.alter_facts);
  }
}

int TableCopy::read_row(Binding& source, uchar* record) {
  NDB_CHECK(copy_ != nullptr);
  TableWriter& writer = static_cast<ha_ndb*>(copy_->file)->writer();
  const Result<bool> has_row = online_->next(source, record, writer);
  if (has_row && *has_row) return 0;
  const Failure failure = has_row ? test_parents(writer) : has_row.failure();
  return failure ? report_change(thd_, failure) : HA_ERR_END_OF_FILE;
}

int TableCopy::write_row(TableWriter& writer) {
  const int verdict = kept_ ? kept_->complete_row() : VIEW_CHECK_OK;
  if (verdict == VIEW_CHECK_ERROR) return kReported;
  if (verdict == VIEW_CHECK_SKIP || leaves_out(*copy_)) return 0;
  const int status = writer.insert(copy_->record[0]);
  if (status != 0 || online_ == nullptr) return status;
  const Failure failure = online_->note_written(writer.last_image());
  return failure ? report_change(thd_, failure) : 0;
}

bool TableCopy::leaves_out(TABLE& copy) const {
  if (dropped_partitions_.empty()) return reorganises_partitions_ && check_partition(copy) != 0;
  const std::optional<std::size_t> partition = partition_of(source_);
  return partition && dropped_partitions_[*partition];
}

Failure TableCopy::exchange(const TableName& name) {
  NDB_CHECK(lock_ != nullptr);
  meta::ExchangeTable exchange{old_.name, within_first_numbers(result_)};
  if (!name.is(TableName::of(old_))) place(&exchange.result, name.cluster_database(), name.table);
  if (Failure f = stop_point(thd_, "copy.filled")) return f;
  if (Failure f = SchemaClient(thd_).exchange(exchange)) return f;
  pause_point(thd_, "alter.committed");
  return {};
}

}  // namespace ndb::mariadb
