#include "connections.h"

#include "admin/connect.h"
#include "client/own_node_id.h"
#include "dictionary.h"
#include "guard.h"
#include "meta/features.h"
#include "os/credentials.h"
#include "os/files.h"
#include "settings.h"
#include "table_locks.h"

namespace ndb::mariadb {
namespace {

constexpr Time kConnectTimeout = 2 * kSecond;
constexpr Time kNodePatience = 10 * kSecond;  // of an operation whose data nodes are all down
constexpr Time kRetryPause = 250 * kMillisecond;

void name_present_user(wire::SqlUser& user) {
  const THD* thd = current_thd;
  if (thd == nullptr) return;
  const Security_context& login = thd->main_security_ctx;
  user.connection = thd->thread_id;
  user.account = login.user == nullptr ? "" : login.user;
  if (login.user != nullptr && login.host_or_ip != nullptr) user.account.append("@").append(login.host_or_ip);
}

Result<std::shared_ptr<client::Cluster>> open_connection() {
  std::string servers = settings::connectstring();
  if (settings::node_id() != 0) servers += fmt::format(",nodeid={}", settings::node_id());
  auto cluster = admin::connect_cluster(servers, kConnectTimeout, kNodePatience);
  if (!cluster) return cluster;
  const Failure refusal =
      client::blame_node_id({Error::unreachable, {}}, (*cluster)->catalog().get(), (*cluster)->options().node);
  if (!refusal.text.empty()) return refusal;
  (*cluster)->name_users(name_present_user);
  (*cluster)->act_for_sql_server();
  (*cluster)->interrupt_when([] { return current_thd != nullptr && current_thd->killed >= KILL_BAD_DATA; });
  (*cluster)->announce_waits(
      [](bool begins) { begins ? thd_wait_begin(nullptr, THD_WAIT_ROW_LOCK) : thd_wait_end(nullptr); });
  return cluster;
}

bool is_broken(const client::Cluster& cluster) {
  try {
    return cluster.catalog() == nullptr;
  } catch (const std::exception&) {  // the session that has met the fault has logged it
    return true;
  }
}

}  // namespace

Connections& connections() {
  static Connections instance;
  return instance;
}

void Connections::start() {
  if (const std::string path = settings::tls_search_path(); !path.empty())
    ::setenv(os::kSearchPathVariable, path.c_str(), 1);
  admin::process_name().sql_server = true;
  admin::process_name().sql_port = static_cast<std::uint16_t>(opt_disable_networking ? 0 : mysqld_port);
  stopping_ = false;
  thread_ = std::thread([this] { run(); });
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::nanoseconds(settings::wait_connected()), [&] { return in_contact(); });
}

void Connections::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
  dictionary().forget();
  const std::lock_guard lock(mutex_);
  pool_.clear();
  size_ = 0;
}

Result<std::shared_ptr<client::Cluster>> Connections::get(std::uint64_t session) const {
  const std::lock_guard lock(mutex_);
  if (pool_.empty()) return Failure{Error::unreachable, trouble_};
  return pool_[session % pool_.size()];
}

Connections::Pool Connections::all() const {
  const std::lock_guard lock(mutex_);
  return pool_;
}

std::string Connections::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

bool Connections::pause(Time time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, std::chrono::nanoseconds(time), [&] { return stopping_; });
}

void Connections::note_contact(const std::string& trouble) {
  const std::lock_guard lock(mutex_);
  if (trouble == trouble_) return;
  if (trouble.empty()) {
    sql_print_information("NDB: connected to the cluster at %s", settings::connectstring().c_str());
  } else {
    sql_print_warning("NDB: %s; the server keeps trying", trouble.c_str());
  }
  trouble_ = trouble;
  in_contact_ = trouble.empty();
  changed_.notify_all();
}

// The present connections find their own way back to their cluster, so new ones replace them only for another cluster.
void Connections::connect() {
  Pool pool;
  while (pool.size() < settings::connections()) {
    auto cluster = open_connection();
    if (!cluster) return note_contact(cluster.failure().sentence());
    const auto catalog = (*cluster)->catalog();
    if (size_ != 0 && catalog->cluster_id == cluster_id_) return;
    if (catalog->feature_level < meta::kLevelWithMarks)
      return note_contact("the cluster's feature level is too low for SQL servers: run 'ndb-mgm upgrade'");
    pool.push_back(std::move(*cluster));
  }
  const auto cluster_id = pool.front()->catalog()->cluster_id;
  dictionary().forget();
  const std::lock_guard lock(mutex_);
  cluster_id_ = cluster_id;
  pool_ = std::move(pool);
  size_ = pool_.size();
  generation_++;
}

// False: one is still broken. Sessions take the new one with their next transaction.
bool Connections::replace_broken() {
  const Pool pool = all();
  for (std::size_t i = 0; i < pool.size(); i++) {
    if (!is_broken(*pool[i])) continue;
    auto cluster = open_connection();
    Failure failure = cluster.failure();
    if (!failure && (*cluster)->catalog()->cluster_id != cluster_id_)
      failure = {Error::unreachable, "another cluster has taken the place of the first"};
    if (!failure) failure = (*cluster)->wait_for(dictionary().version(), kConnectTimeout);
    if (failure) return note_contact(failure.sentence()), false;
    sql_print_warning("NDB: the server has replaced a broken connection to the cluster");
    const std::lock_guard lock(mutex_);
    pool_[i] = std::move(*cluster);
    generation_++;
  }
  return true;
}

void Connections::keep_contact() {
  if (!in_contact()) connect();
  if (size_ == 0 || !replace_broken()) return;
  const bool answered = dictionary().refresh(os::monotonic_now());
  if (answered) tend_table_locks();
  if (answered || in_contact()) note_contact(answered ? "" : "the cluster does not answer");
}

void Connections::run() {
  my_thread_init();
  const Time beat = std::clamp(settings::definition_lease() / 3, 20 * kMillisecond, kRetryPause);
  do {
    contain([this] { keep_contact(); });
  } while (pause(in_contact() ? beat : kRetryPause));
  my_thread_end();
}

}  // namespace ndb::mariadb
