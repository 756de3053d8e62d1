#include "connection_ids.h"

#include <sql_show.h>

#include <set>

#include "guard.h"
#include "meta/sql_servers.h"

extern mysql_mutex_t LOCK_thread_id;  // NOLINT(readability-identifier-naming): MariaDB's

namespace ndb::mariadb {
namespace {

constexpr my_thread_id kIdsOfServer = (my_thread_id{1} << 31) / (meta::kSqlServersMax + 1);
constexpr my_thread_id kSpareIds = 1 << 14;  // more than a server gives out between two calls

my_bool collect_connection_id(THD* thd, std::set<my_thread_id>* ids) {
  return contain([&] { ids->insert(thd->thread_id); }) ? FALSE : TRUE;
}

// Both ends are taken.
std::pair<my_thread_id, my_thread_id> widest_gap(std::uint16_t number) {
  const my_thread_id first = number * kIdsOfServer, end = first + kIdsOfServer;
  std::set<my_thread_id> ids{first, end};
  server_threads.iterate(collect_connection_id, &ids);
  std::pair<my_thread_id, my_thread_id> widest{first, first};
  for (auto id = ids.find(first); *id != end; ++id) {
    if (*std::next(id) - *id > widest.second - widest.first) widest = {*id, *std::next(id)};
  }
  return widest;
}

void replace_connection_counter(void* value, enum_mysql_show_type type) {
  st_mysql_show_var list[] = {{"Connections", value, type}, {nullptr, nullptr, SHOW_UNDEF}};
  remove_status_vars(list);
  add_status_vars(list);
}

}  // namespace

ConnectionIds& connection_ids() {
  static ConnectionIds instance;
  return instance;
}

int ConnectionIds::show_counter(THD*, st_mysql_show_var* variable, void* buffer, system_status_var*, enum_var_type) {
  mysql_mutex_lock(&LOCK_thread_id);
  *static_cast<ulonglong*>(buffer) = global_thread_id - connection_ids().skipped_;
  mysql_mutex_unlock(&LOCK_thread_id);
  *variable = {variable->name, buffer, SHOW_ULONGLONG};
  return 0;
}

void ConnectionIds::follow(std::uint16_t number) {
  const std::lock_guard lock(mutex_);
  if (number == 0 || (number == number_ && std::atomic_ref(global_thread_id) + kSpareIds < free_until_)) return;
  const auto [last_taken, next_taken] = widest_gap(number);
  if (number_ == 0) replace_connection_counter(reinterpret_cast<void*>(show_counter), SHOW_SIMPLE_FUNC);
  mysql_mutex_lock(&LOCK_thread_id);
  // A connection may have its id, and not be in the list yet.
  const bool has_room = global_thread_id >= last_taken && global_thread_id + kSpareIds < next_taken;
  if (!has_room) skipped_ += last_taken - std::exchange(global_thread_id, last_taken);
  mysql_mutex_unlock(&LOCK_thread_id);
  number_ = number;
  free_until_ = next_taken;
}

void ConnectionIds::restore_counter() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(number_, 0) != 0) replace_connection_counter(&global_thread_id, SHOW_ULONGLONG);
}

}  // namespace ndb::mariadb
