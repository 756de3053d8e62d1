#include "dictionary.h"

#include "connections.h"
#include "database_folders.h"
#include "hiding_tables.h"
#include "local_census.h"
#include "membership.h"
#include "meta/names.h"
#include "os/files.h"
#include "server_image.h"

namespace ndb::mariadb {
namespace {

constexpr Time kCatalogPatience = 5 * kSecond;  // then the server counts as out of contact

}  // namespace

std::string decoded_name(std::string_view in_path) {
  char name[FN_REFLEN + 1];
  filename_to_tablename(std::string(in_path).c_str(), name, sizeof name, true);
  return name;
}

bool same_in_mariadb(std::string_view a, std::string_view b) {
  return lower_case_table_names != 0 ? same_name(a, b) : a == b;
}

TableName TableName::of_path(const char* path) {
  const std::vector<std::string_view> parts = split_words(path, "/");
  if (parts.size() < 2) return {};
  return {decoded_name(parts[parts.size() - 2]), decoded_name(parts.back())};
}

TableName TableName::of(const meta::Table& t) {
  TableName name{t.database.empty() ? std::string(meta::kDefaultDatabase) : t.database, std::string(own_name(t))};
  return lower_case_table_names == 1 ? TableName{lowered(name.database), lowered(name.table)} : name;
}

std::string TableName::cluster_database() const { return database == meta::kDefaultDatabase ? "" : database; }
std::string TableName::in_cluster() const { return meta::full_name(cluster_database(), table); }

bool TableName::is(const TableName& other) const {
  return same_in_mariadb(database, other.database) && same_in_mariadb(table, other.table);
}

const meta::Database* find_database(const meta::Catalog& catalog, std::string_view name) {
  const meta::Database* d = catalog.databases.find(name);
  return d != nullptr && same_in_mariadb(d->name, name) ? d : nullptr;
}

const meta::Table* find_table(const meta::Catalog& catalog, const TableName& name) {
  const meta::Table* t = catalog.table(name.in_cluster());
  return t != nullptr && t->purpose == meta::Purpose::user && name.is(TableName::of(*t)) ? t : nullptr;
}

Dictionary& dictionary() {
  static Dictionary instance;
  return instance;
}

bool Dictionary::refresh(Time since) {
  const std::lock_guard lock(refreshing_);
  if (asked_at_ >= since) return answered_;
  const auto cluster = connections().get();
  if (!cluster) return false;
  const Time now = os::monotonic_now();
  const std::uint64_t answers = (*cluster)->counts().catalog_answers;
  do {
    (*cluster)->refresh();
    answered_ = (*cluster)->counts().catalog_answers >= answers + 2;  // the first may be to an earlier question
  } while (!answered_ && connections().in_contact() && os::monotonic_now() - now < kCatalogPatience);
  adopt((*cluster)->catalog());
  asked_at_ = answered_ ? now : os::monotonic_now();  // those who wait behind this thread do not ask in vain again
  return answered_;
}

bool Dictionary::refresh_if_in_contact(Time since) { return connections().in_contact() && refresh(since); }

Failure Dictionary::advance(Version version) {
  if (catalog_version_ >= version) return {};
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  if (Failure f = (*cluster)->wait_for(version, kSecond)) return f;
  const std::lock_guard lock(refreshing_);
  adopt((*cluster)->catalog());
  return {};
}

Failure Dictionary::await(Version version) {
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  if (Failure f = (*cluster)->wait_for(version)) return f;
  (*cluster)->wait_for_nodes();
  const std::lock_guard lock(refreshing_);
  adopt((*cluster)->catalog());
  return {};
}

void Dictionary::adopt(const std::shared_ptr<const meta::Catalog>& catalog) {
  const auto old = this->catalog();
  if (old && (*old == catalog || (*old)->version > catalog->version)) return;
  const bool databases = !old || !((*old)->databases == catalog->databases);
  if (databases) match_database_folders(*catalog);
  find_hidden_tables(old ? old->get() : nullptr, *catalog);
  SCOPE_EXIT([&] {
    catalog_version_ = catalog->version;
    membership().note_catalog();
    if (databases) local_census().outdate();
  });
  const std::lock_guard lock(mutex_);
  catalog_ = catalog;
  has_locks_ = std::ranges::any_of(catalog->locks, [](const auto& l) { return !l.second.is_named(); });
  if (!databases && (*old)->tables.differences(catalog->tables) == 0) return;
  if (old) {
    (*old)->tables.map().differences(catalog->tables.map(), [&](TableId id, const auto* before, const auto* now) {
      if (now == nullptr) known_.erase(id);
      if (before != nullptr) outdatings_++;
    });
  } else {
    outdatings_++;
  }
  version_ = catalog->version;
  generation_++;
}

void Dictionary::restore_folders() {
  const std::lock_guard lock(refreshing_);
  if (const auto now = catalog()) match_database_folders(**now);
}

void Dictionary::forget() {
  const std::lock_guard refreshing(refreshing_);
  const std::lock_guard lock(mutex_);
  catalog_.reset();
  known_.clear();
  asked_at_ = 0;
  version_ = 0;
  catalog_version_ = 0;
  outdatings_++;
  generation_++;
}

Result<std::shared_ptr<const meta::Catalog>> Dictionary::catalog() const {
  {
    const std::lock_guard lock(mutex_);
    if (catalog_ != nullptr) return catalog_;
  }
  return Failure{Error::unreachable, connections().trouble()};
}

Result<std::shared_ptr<const KnownTable>> Dictionary::find(const TableName& name) {
  const auto now = catalog();
  if (!now) return now.failure();
  const meta::Table* t = find_table(**now, name);
  if (t == nullptr) return Failure{Error::no_such_table, {}};
  auto known = std::make_shared<KnownTable>();
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = known_.find(t->id); found != known_.end()) {
      if (&found->second->table.definition() == t) return found->second;
      known->statistics = found->second->statistics;
    }
  }
  const auto cluster = connections().get();
  const auto table = cluster ? (*cluster)->known_table(t->name) : cluster.failure();
  if (!table) return table.failure();
  if (!name.is(TableName::of(table->definition()))) return Failure{Error::no_such_table, {}};  // in a newer catalog
  known->table = *table;
  ServerImage image = current_image(table->definition());
  known->frm = std::move(image.frm);
  known->version = std::move(image.version);
  if (known->statistics == nullptr) known->statistics = std::make_shared<Statistics>();
  const std::lock_guard lock(mutex_);
  return known_[table->id()] = std::move(known);
}

}  // namespace ndb::mariadb
