#include "transaction_list.h"

#include <sql_parse.h>

#include "client/lock_waits.h"
#include "connections.h"
#include "guard.h"
#include "schema_table_hook.h"
#include "whole_rows.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kListedQueryBytes = 1024;

SchemaTableHook<&ST_SCHEMA_TABLE::fill_table> transactions_hook("INNODB_TRX");
std::mutex listed_sessions_mutex;
std::set<ListedTransaction*> listed_sessions;

struct TransactionRow {
  ListedTransaction::Facts facts;
  wire::PublicId id = 0;  // 0: it has only read a snapshot
  std::optional<Time> waited{};
};
using TransactionRows = std::map<my_thread_id, TransactionRow>;

TransactionRows find_transactions() {
  TransactionRows rows;
  for (auto& [session, facts] : ListedTransaction::all()) rows[session] = {std::move(facts)};
  const auto cluster = connections().get();
  if (rows.empty() || !cluster || !connections().in_contact()) return rows;
  const client::LockWaits waits(**cluster);
  for (const auto& [transaction, session] : connections().transaction_users()) {
    const auto row = rows.find(session);
    if (row == rows.end() || row->second.waited) continue;
    row->second.id = transaction;
    row->second.waited = waits.waited(transaction);
  }
  return rows;
}

// Writes into the record of the result.
class TransactionRecord {
 public:
  explicit TransactionRecord(TABLE& result) : result_(result) {}

  ulonglong number(const char* name) const { return static_cast<ulonglong>(result_field(result_, name).val_int()); }

  void describe(my_thread_id session, const TransactionRow& row) {
    const ListedTransaction::Facts& facts = row.facts;
    const bool only_selects = facts.is_autocommit && !facts.locks;
    restore_record(&result_, s->default_values);
    set_number("trx_mysql_thread_id", session);
    set_text("trx_state", "RUNNING");
    set_time("trx_started", facts.started);
    if (!facts.query.empty()) set_text("trx_query", facts.query);
    set_number("trx_isolation_level", 1 + static_cast<ulonglong>(facts.isolation));
    set_number("trx_unique_checks", (facts.options & OPTION_RELAXED_UNIQUE_CHECKS) == 0);
    set_number("trx_foreign_key_checks", (facts.options & OPTION_NO_FOREIGN_KEY_CHECKS) == 0);
    set_number("trx_is_read_only", facts.is_read_only || only_selects);
    set_number("trx_autocommit_non_locking", only_selects);
  }

  void add_work(const TransactionRow& row) {
    if (number("trx_id") == 0) set_number("trx_id", row.id);
    for (const char* name : {"trx_weight", "trx_rows_locked", "trx_rows_modified"})
      set_number(name, number(name) + row.facts.changed_rows);
    if (!row.waited) return;
    set_text("trx_state", "LOCK WAIT");
    set_time("trx_wait_started", static_cast<my_time_t>(time(nullptr) - *row.waited / kSecond));
  }

 private:
  Field& filled(const char* name) {
    Field& field = result_field(result_, name);
    field.set_notnull();
    return field;
  }
  void set_number(const char* name, ulonglong value) { filled(name).store(static_cast<longlong>(value), true); }
  void set_text(const char* name, std::string_view text) {
    filled(name).store(text.data(), text.size(), system_charset_info);
  }
  void set_time(const char* name, my_time_t seconds) {  // InnoDB ignores the session's time zone
    MYSQL_TIME local;
    my_tz_SYSTEM->gmt_sec_to_TIME(&local, seconds);
    filled(name).store_time(&local);
  }

  TABLE& result_;
};

int list_all_transactions(THD* thd, TABLE_LIST& list, COND* condition) {
  const auto list_innodb = [&] { return transactions_hook.call_original(thd, &list, condition); };
  if (check_global_access(thd, PROCESS_ACL, true)) return list_innodb();
  TransactionRows rows = find_transactions();
  const auto merge = [&rows](TABLE& of_innodb) {
    TransactionRecord record(of_innodb);
    if (const auto own = rows.extract(record.number("trx_mysql_thread_id"))) record.add_work(own.mapped());
    return true;
  };
  if (edit_whole_rows(thd, list, list_innodb, merge) != 0) return 1;
  TransactionRecord record(*list.table);
  for (const auto& [session, row] : rows) {
    record.describe(session, row);
    record.add_work(row);
    if (schema_table_store_record(thd, list.table)) return 1;
  }
  return 0;
}

int fill_transactions(THD* thd, TABLE_LIST* list, COND* condition) {
  return guarded([&] { return list_all_transactions(thd, *list, condition); }, 1);
}

}  // namespace

void list_transactions(bool lists) { transactions_hook.set(fill_transactions, lists); }

ListedTransaction::ListedTransaction(THD* thd) : thd_(thd) {
  const std::lock_guard lock(listed_sessions_mutex);
  listed_sessions.insert(this);
}

ListedTransaction::~ListedTransaction() {
  const std::lock_guard lock(listed_sessions_mutex);
  listed_sessions.erase(this);
}

void ListedTransaction::begin() {
  const std::lock_guard lock(mutex_);
  facts_ = Facts{.started = static_cast<my_time_t>(time(nullptr)),
                 .isolation = thd_->tx_isolation,
                 .options = thd_->variables.option_bits,
                 .is_read_only = thd_->tx_read_only,
                 .is_autocommit = !thd_->in_multi_stmt_transaction_mode()};
}

void ListedTransaction::will_lock() {
  const std::lock_guard lock(mutex_);
  if (facts_) facts_->locks = true;
}

void ListedTransaction::set_changed_rows(std::uint64_t rows) {
  const std::lock_guard lock(mutex_);
  if (facts_) facts_->changed_rows = rows;
}

void ListedTransaction::end() {
  const std::lock_guard lock(mutex_);
  facts_.reset();
}

std::map<my_thread_id, ListedTransaction::Facts> ListedTransaction::all() {
  std::map<my_thread_id, Facts> open;
  const std::lock_guard lock(listed_sessions_mutex);
  for (ListedTransaction* session : listed_sessions) {
    const std::lock_guard its_lock(session->mutex_);
    if (!session->facts_) continue;
    Facts& facts = open[session->thd_->thread_id] = *session->facts_;
    facts.query.resize(kListedQueryBytes);
    facts.query.resize(thd_query_safe(session->thd_, facts.query.data(), facts.query.size()));
  }
  return open;
}

}  // namespace ndb::mariadb
