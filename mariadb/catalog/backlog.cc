#include "backlog.h"

#include <scope.h>

#include "guard.h"
#include "missed_writes.h"
#include "os/files.h"
#include "schema_client.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kBacklogFile = "ndb_backlog";
constexpr std::chrono::milliseconds kBacklogPause{250};

Failure settle_in_cluster(const TableName& copy, const std::string& final_name) {
  const auto known = dictionary().find(copy);
  if (!known) return known.error() == Error::no_such_table ? Failure{} : known.failure();
  const meta::Table& t = (*known)->table.definition();
  SchemaClient schema(nullptr);
  Failure failure = final_name.empty() ? schema.drop(t, false) : schema.rename({{copy, {copy.database, final_name}}});
  if (failure.error == Error::no_such_table) return {};
  if (failure)
    failure.text =
        fmt::format("the copy of an interrupted ALTER TABLE keeps the name '{}': {}", copy.table, failure.sentence());
  return failure;
}

}  // namespace

Backlog& backlog() {
  static Backlog instance;
  return instance;
}

void Backlog::start() {
  NDB_CHECK(!thread_.joinable());
  load();
  stopping_ = false;
  thread_ = std::thread([this] { run(); });
}

void Backlog::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stopped_.notify_all();
  if (thread_.joinable()) thread_.join();
}

Failure Backlog::publish_database(THD* thd, const meta::Database& database) { return add_and_submit(thd, {database}); }

Failure Backlog::retry_database(const std::string& name) {
  std::unique_lock lock(mutex_);
  const auto found = std::ranges::find_if(
      changes_, [&](const Change& c) { return c.copy.empty() && same_name(c.database.name, name); });
  if (found == changes_.end()) return {};
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it outlasts the lock
  const Change change = *found;
  lock.unlock();
  return submit(nullptr, change);
}

Failure Backlog::settle_copy(const TableName& copy, const std::string& final_name) {
  NDB_CHECK(!copy.table.empty());
  return add_and_submit(nullptr, {{copy.database}, copy.table, final_name});
}

bool Backlog::has_database(const std::string& name) {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(changes_,
                             [&](const Change& c) { return c.copy.empty() && same_in_mariadb(c.database.name, name); });
}

void Backlog::forget_database(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (std::erase_if(changes_, [&](const Change& c) { return c.copy.empty() && c.database.name == name; }) != 0) save();
}

// The file comes first, because the server may die while it waits for the cluster.
Failure Backlog::add_and_submit(THD* thd, const Change& change) {
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(changes_,
                  [&](const Change& c) { return c.database.name == change.database.name && c.copy == change.copy; });
    changes_.push_back(change);
    save();
    submitters_++;
  }
  const auto leave = make_scope_exit([this] {
    const std::lock_guard lock(mutex_);
    submitters_--;
  });
  return submit(thd, change);
}

Failure Backlog::submit(THD* thd, const Change& change) {
  SchemaClient schema(thd);
  Failure failure = schema.reach();
  if (!has(change)) return {};  // the newest catalog has overruled it
  if (!failure) {
    const OwnDefinitions own(change.database.name);
    failure = change.copy.empty() ? schema.publish_database(change.database)
                                  : settle_in_cluster({change.database.name, change.copy}, change.final_name);
  }
  if (is_temporary(failure.error)) return failure;
  if (failure) sql_print_warning("NDB: database '%s': %s", change.database.name.c_str(), failure.sentence().c_str());
  const std::lock_guard lock(mutex_);
  if (std::erase(changes_, change) != 0) save();
  return failure;
}

bool Backlog::has(const Change& change) {
  const std::lock_guard lock(mutex_);
  return std::ranges::count(changes_, change) != 0;
}

void Backlog::load() {
  changes_.clear();
  const std::string path = in_data_directory(kBacklogFile);
  if (!os::exists(path)) return;
  if (!decode_backlog(text_of_file(path, kBacklogBytesMax), &changes_))
    sql_print_error("NDB: '%s' is damaged; the cluster may lack changes of this server", path.c_str());
}

void Backlog::save() const {
  const std::string path = in_data_directory(kBacklogFile);
  if (const Failure f = os::write_file_atomically(path, encode_backlog(changes_), 0660))
    sql_print_error("NDB: %s", f.sentence().c_str());
}

void Backlog::run() {
  my_thread_init();
  std::unique_lock lock(mutex_);
  for (std::size_t turn = 0; !stopped_.wait_for(lock, kBacklogPause, [&] { return stopping_; }); turn++) {
    if (changes_.empty() || submitters_ != 0) continue;
    contain([&] {
      const Change change = changes_[turn % changes_.size()];
      lock.unlock();
      (void)submit(nullptr, change);  // it logs a refusal
    });
    if (!lock.owns_lock()) lock.lock();
  }
  my_thread_end();
}

}  // namespace ndb::mariadb
