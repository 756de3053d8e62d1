#include "object_store.h"

#include <random>

#include "base/hash.h"
#include "connections.h"
#include "membership.h"
#include "meta/names.h"
#include "meta/rights.h"
#include "os/credentials.h"
#include "os/files.h"
#include "schema_client.h"

namespace ndb::mariadb {
namespace {

class ObjectMember final : public objects::Member {
  std::uint64_t identity() const override { return own_server(); }
  Time now() const override { return os::monotonic_now(); }
  std::uint64_t unix_now_s() const override { return static_cast<std::uint64_t>(os::unix_now_ns() / kSecond); }
  std::uint32_t random() override { return std::random_device()(); }
  Result<std::shared_ptr<const meta::Catalog>> catalog() const override { return dictionary().catalog(); }
  bool refresh_catalog() override { return dictionary().refresh_if_in_contact(os::monotonic_now()); }
  Version catalog_version() const override { return dictionary().catalog_version(); }
  std::uint64_t generation() const override { return dictionary().generation(); }
  Failure check_contact() const override { return mariadb::check_contact(); }
  Result<std::shared_ptr<client::Cluster>> connection() override { return connections().get(); }
  bool has_certificate() const override { return os::Credentials::of_process() != nullptr; }
  meta::LeaseId lease() const override { return membership().lease(); }
  bool is_current() const override { return membership().is_current(); }
  Failure await_current() override { return membership().await_current(current_thd); }

  Failure create_table(const meta::Table& table) override {
    Failure failure = SchemaClient(nullptr).create(table);
    dictionary().refresh(os::monotonic_now());
    return failure;
  }

  bool may_write(const meta::Table& table) const override {
    const auto own = os::Credentials::of_process();
    return !own || has_right(own->current()->own, env::Right::write, table);
  }
};

}  // namespace

bool is_object_table(const TableName& name) {
  return name.database == "mysql" &&
         std::ranges::any_of(kObjectTables, [&](auto own) { return same_name(name.table, own); });
}

Failure check_name_is_not_reserved(const TableName& name) {
  for (const std::string_view own : kObjectTables) {
    if (!is_object_table(name) && same_name(name.in_cluster(), meta::full_name("mysql", own)))
      return {Error::bad_definition, fmt::format("the engine needs the name '{}' for itself", name.in_cluster())};
  }
  return {};
}

std::uint64_t own_server() { return block_hash(fmt::format("{} {}", glob_hostname, mysql_real_data_home)); }

Failure check_contact() {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  return dictionary().catalog().failure();
}

objects::Member& object_member() {
  static ObjectMember instance;
  return instance;
}

}  // namespace ndb::mariadb
