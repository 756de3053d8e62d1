#include "connections.h"

#include "admin/connect.h"
#include "client/host.h"
#include "client/own_node_id.h"
#include "client/lock_waits.h"
#include "dictionary.h"
#include "guard.h"
#include "identity.h"
#include "membership.h"
#include "meta/features.h"
#include "os/credentials.h"
#include "os/files.h"
#include "session.h"
#include "settings.h"
#include "statement_timeout.h"
#include "table_locks.h"
#include "wire/scan_number.h"

namespace ndb::mariadb {
namespace {

constexpr Time kConnectTimeout = 2 * kSecond;
constexpr Time kNodePatience = 10 * kSecond;  // of an operation whose data nodes are all down
constexpr Time kRetryPause = 250 * kMillisecond;

void name_present_user(wire::SqlUser& user) {
  THD* thd = current_thd;
  if (thd == nullptr) return;
  const Session* session = Session::existing(thd);
  user.fence = session != nullptr ? session->fence() : wire::Fence{};
  const Security_context& login = thd->main_security_ctx;
  user.connection = thd->thread_id;
  user.account = login.user == nullptr ? "" : login.user;
  if (login.user != nullptr && login.host_or_ip != nullptr) user.account.append("@").append(login.host_or_ip);
}

// For the rows of counters and sequences. Servers often lock them briefly, which must not fail a NOWAIT statement.
Time internal_lock_wait_timeout() {
  if (current_thd == nullptr) return limits::kClientDeadline;
  return std::max(settings::lock_wait_timeout(current_thd), kSecond);
}

bool is_session_interrupted() {
  const THD* thd = current_thd;
  if (thd == nullptr) return false;
  if (membership().ends_waits_of(*thd)) return true;
  const Session* session = Session::existing(current_thd);
  if (session != nullptr && session->ignores_kill()) return false;
  return thd->killed >= KILL_BAD_DATA || has_timed_out_before_commit(*thd);
}

void serve_sessions(client::Cluster& cluster) {
  cluster.name_users(name_present_user);
  cluster.act_for_sql_server();
  cluster.cache_rows([] { return settings::row_cache_bytes() / std::max<std::size_t>(connections().size(), 1); });
  cluster.interrupt_when(is_session_interrupted);
  cluster.limit_lock_waits(internal_lock_wait_timeout);
  cluster.announce_waits(
      [](bool begins) { begins ? thd_wait_begin(nullptr, THD_WAIT_ROW_LOCK) : thd_wait_end(nullptr); });
}

std::string given_connectstring() {
  if (settings::node_id() == 0) return settings::connectstring();
  return fmt::format("{},nodeid={}", settings::connectstring(), settings::node_id());
}

// Those of `known` that are not among `given`.
std::vector<client::Endpoint> further_servers(const std::vector<client::Endpoint>& given,
                                              const std::vector<servers::Address>& known) {
  std::vector<client::Endpoint> further;
  for (const servers::Address& server : known) {
    const auto is_it = [&](const client::Endpoint& e) { return e.host == server.host && e.port == server.port; };
    if (std::ranges::none_of(given, is_it)) further.push_back({server.host, server.port});
  }
  return further;
}

// The servers and data nodes that the server remembers stand in for those of the connect string, unless another cluster
// has their addresses by now.
Result<std::shared_ptr<client::Cluster>> find_cluster() {
  const std::string servers = given_connectstring();
  const ClusterMemory memory = recall_cluster();
  if (const auto parsed = admin::find_connectstring(servers); parsed && !memory.data_nodes.empty()) {
    client::ClientOptions options = admin::client_options(*parsed);
    options.node_patience = kNodePatience;
    options.management.append_range(further_servers(parsed->servers, memory.management));
    for (const auto& [host, port] : memory.data_nodes) options.data_nodes.push_back({host, port});
    const Time timeout = kConnectTimeout * (std::ssize(options.management) + 1);
    auto cluster = client::Cluster::connect(std::move(options), admin::loop_host(), timeout);
    if (cluster && (*cluster)->catalog()->cluster_id == memory.cluster) return cluster;
  }
  return admin::connect_cluster(servers, kConnectTimeout, kNodePatience);
}

Result<std::shared_ptr<client::Cluster>> open_connection() {
  auto cluster = find_cluster();
  if (!cluster) return cluster;
  const Failure refusal =
      client::blame_node_id({Error::unreachable, {}}, (*cluster)->catalog().get(), (*cluster)->options().node);
  if (!refusal.text.empty()) return refusal;
  serve_sessions(**cluster);
  return cluster;
}

Result<std::shared_ptr<client::Cluster>> clone_connection(const client::Cluster& other) {
  auto cluster = client::Cluster::connect(options_for_clone(other), admin::loop_host());
  if (cluster) serve_sessions(**cluster);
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

std::string connectstring_with_node_id() {
  std::string text = given_connectstring();
  const auto given = admin::find_connectstring(text);
  if (!given) return text;
  const std::vector<client::Endpoint> further = further_servers(given->servers, known_management_servers());
  return further.empty() ? text : fmt::format("{},{}", given->text, admin::text_of(further));
}

client::ClientOptions options_for_clone(const client::Cluster& other) {
  const client::ClientOptions fresh = admin::client_options({});
  client::ClientOptions options = other.options();
  options.session = fresh.session;
  options.seed = fresh.seed;
  options.catalog = other.catalog();
  return options;
}

Result<std::shared_ptr<client::Cluster>> private_connection() {
  const auto model = connections().get();
  if (!model) return model.failure();
  return client::Cluster::connect(options_for_clone(**model), admin::loop_host());
}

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

Result<std::shared_ptr<client::Cluster>> Connections::assign(const THD* session) {
  NDB_CHECK(session != nullptr);
  const std::lock_guard lock(mutex_);
  if (pool_.empty()) return Failure{Error::unreachable, trouble_};
  if (!assigned_.contains(session)) {
    const std::size_t chosen = choose_connection();
    assigned_.emplace(session, chosen);
    sessions_.at(chosen)++;
  }
  return pool_.at(assigned_.at(session));
}

// If the pool cannot grow, more sessions share a connection. Most of them use far less than their share.
std::size_t Connections::choose_connection() {
  NDB_CHECK(!pool_.empty());
  const auto counts = std::span(sessions_).first(pool_.size());
  const auto emptiest = static_cast<std::size_t>(std::ranges::min_element(counts) - counts.begin());
  const client::Cluster& first = *pool_.front();
  if (pool_.size() == kConnectionsMax) return emptiest;
  if (is_broken(first)) return emptiest;
  if (counts[emptiest] < limits::kSessionsPerClient) return emptiest;
  auto added = clone_connection(first);
  if (!added) return emptiest;
  pool_.push_back(std::move(*added));
  size_ = pool_.size();
  return pool_.size() - 1;
}

void Connections::release(const THD* session) {
  const std::lock_guard lock(mutex_);
  const auto assignment = assigned_.extract(session);
  if (assignment.empty()) return;
  NDB_CHECK(sessions_.at(assignment.mapped()) > 0);
  sessions_.at(assignment.mapped())--;
}

Result<std::shared_ptr<client::Cluster>> Connections::get(const THD* session) const {
  const std::lock_guard lock(mutex_);
  if (pool_.empty()) return Failure{Error::unreachable, trouble_};
  if (session == nullptr) return pool_.front();
  const auto assignment = assigned_.find(session);
  if (assignment == assigned_.end()) return pool_.front();
  return pool_.at(assignment->second);
}

Connections::Pool Connections::all() const {
  const std::lock_guard lock(mutex_);
  return pool_;
}

std::map<std::uint64_t, std::uint64_t> Connections::transaction_users() const {
  std::map<std::uint64_t, std::uint64_t> users;
  for (const auto& cluster : all()) users.merge(client::LockWaits::users_of(*cluster));
  return users;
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
    pool.push_back(std::move(*cluster));
  }
  const auto cluster_id = pool.front()->catalog()->cluster_id;
  dictionary().forget();
  const std::lock_guard lock(mutex_);
  cluster_id_ = cluster_id;
  pool_ = std::move(pool);
  assigned_.clear();
  sessions_.fill(0);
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
  if (const auto catalog = dictionary().catalog()) remember_cluster(**catalog, membership().number());
  if (answered || in_contact()) note_contact(answered ? "" : "the cluster does not answer");
}

void Connections::run() {
  my_thread_init();
  do {
    contain([this] { keep_contact(); });
  } while (pause(kRetryPause));
  my_thread_end();
}

}  // namespace ndb::mariadb
