#include "guard.h"

#include <stdexcept>

#include "errors.h"
#include "session.h"

namespace ndb {

// base/check.cc calls it.
[[gnu::visibility("hidden")]] void on_failed_check(const char* file, int line, const char* condition) {
  throw std::logic_error(fmt::format("{}:{}: check failed: {}", file, line, condition));
}

namespace mariadb {
namespace {

enum class Engine : std::uint8_t { tables, info };  // whose calls differ

template <Engine, auto kCall, auto... kFailed, class Result, class... Arguments>
void guard_function(Result (*&function)(Arguments...)) {
  if (function == nullptr) return;
  static const auto inner = function;
  function = [](Arguments... arguments) { return guarded([&] { return inner(arguments...); }, kFailed...); };
}

template <Engine kEngine, auto kCall, auto... kFailed>
void guard_call(handlerton* engine) {
  guard_function<kEngine, kCall, kFailed...>(engine->*kCall);
}

template <Engine kEngine>
void guard_calls_about_tables(handlerton* engine) {
  guard_call<kEngine, &handlerton::create, nullptr>(engine);
  guard_call<kEngine, &handlerton::drop_table, kReported>(engine);
  guard_call<kEngine, &handlerton::drop_database>(engine);
  guard_call<kEngine, &handlerton::discover_table, kReported>(engine);
  guard_call<kEngine, &handlerton::discover_table_existence, 1>(engine);  // no other table may take the name
  guard_call<kEngine, &handlerton::show_status, true>(engine);
}

// MariaDB rolls nothing back after a commit or a rollback that has failed.
template <auto kCall>
void guard_end_of_transaction(handlerton* engine) {
  static const auto inner = engine->*kCall;
  engine->*kCall = [](auto... arguments) {
    THD* thd = std::get<THD*>(std::tuple(arguments...));
    int status = HA_ERR_GENERIC;
    if (!guarded([&] { return status = inner(arguments...), true; }, false))
      contain([&] { Session::of(thd).roll_back(true); });
    return status;
  };
}

}  // namespace

void log_fault(const std::exception& fault) noexcept { sql_print_error("NDB: internal error: %s", fault.what()); }

// It allocates nothing, since memory may be what is lacking.
void fail_statement(const std::exception& fault) noexcept {
  log_fault(fault);
  THD* thd = current_thd;
  if (thd == nullptr) return;
  for (TABLE* t = thd->open_tables; t != nullptr; t = t->next) {
    if (is_ours(t->s->db_type())) t->mark_table_for_reopen();  // the state of its handler is unknown
  }
  if (Session* session = Session::existing(thd)) session->transaction().give_up();
  std::array<char, MYSQL_ERRMSG_SIZE> text{};
  my_snprintf(text.data(), text.size(), "internal error: %s", fault.what());
  my_error(ER_GET_ERRMSG, MYF(ME_FATAL), static_cast<int>(Error::internal), text.data(), "NDB");
  // Where MariaDB hides the error, the transaction must not end unseen. Its next statement fails instead.
  if (thd->is_error()) thd->mark_transaction_to_rollback(true);
}

void guard_engine(handlerton* engine) {
  guard_calls_about_tables<Engine::tables>(engine);
  guard_call<Engine::tables, &handlerton::create_group_by, nullptr>(engine);
  guard_call<Engine::tables, &handlerton::discover_table_names, 1>(engine);
  guard_call<Engine::tables, &handlerton::start_consistent_snapshot, 1>(engine);
  guard_call<Engine::tables, &handlerton::prepare, kReported>(engine);
  guard_call<Engine::tables, &handlerton::savepoint_set, kReported>(engine);
  guard_call<Engine::tables, &handlerton::savepoint_rollback, kReported>(engine);
  guard_call<Engine::tables, &handlerton::savepoint_rollback_can_release_mdl, false>(engine);
  guard_call<Engine::tables, &handlerton::close_connection, 0>(engine);
  guard_call<Engine::tables, &handlerton::kill_query>(engine);
  guard_call<Engine::tables, &handlerton::flush_logs, true>(engine);
  guard_end_of_transaction<&handlerton::commit>(engine);
  guard_end_of_transaction<&handlerton::rollback>(engine);
}

void guard_info_engine(handlerton* engine) { guard_calls_about_tables<Engine::info>(engine); }

}  // namespace mariadb
}  // namespace ndb
