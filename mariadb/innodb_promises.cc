#include "innodb_promises.h"

#include <set>

#include "admin/config.h"
#include "innodb_options.h"
#include "innodb_settings.h"
#include "meta/catalog.h"
#include "schema_client.h"

namespace ndb::mariadb {
namespace {

const InnodbSetting innodb_encrypt_tables("innodb_encrypt_tables"), innodb_encrypt_log("innodb_encrypt_log");
const InnodbSetting innodb_read_only("innodb_read_only");

// Null: none asks for it.
const InnodbSetting* setting_that_encrypts(const TABLE_SHARE& share) {
  const std::string mode = innodb_encrypt_tables.text(nullptr).value_or("OFF");
  const bool is_exempt = share.option_struct != nullptr && share.option_struct->encrypted == kNotEncrypted;
  if (is_exempt && mode != "FORCE") return nullptr;
  if (mode != "OFF") return &innodb_encrypt_tables;
  return innodb_encrypt_log.is_on(nullptr) ? &innodb_encrypt_log : nullptr;
}

// The present configuration, which is number 0, and those with which data nodes have started.
std::set<std::uint64_t> generations_in_use(const meta::Catalog& catalog) {
  std::set<std::uint64_t> generations{0};
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type == meta::NodeType::data && node.group != kNoGroup) generations.insert(node.generation);
  }
  return generations;
}

bool encrypts_all_nodes(const config::Config& configuration) {
  return std::ranges::all_of(configuration.nodes, [&](const config::Node& node) {
    return node.kind != config::Kind::ndbd || config::effective(configuration, node, "EncryptedFileSystem") == "1";
  });
}

}  // namespace

Failure check_encryption(THD* thd, const TABLE_SHARE& share) {
  const InnodbSetting* setting = setting_that_encrypts(share);
  if (setting == nullptr) return {};
  SchemaClient management(thd);
  if (Failure failure = management.reach()) return failure;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  for (const std::uint64_t generation : generations_in_use(**catalog)) {
    const auto stored = admin::read_config(management, generation);
    if (!stored) return stored.failure();
    if (encrypts_all_nodes(stored->config)) continue;
    return {Error::bad_definition,
            fmt::format("{} asks for encryption, but the data nodes would store the table in plain text; run them with "
                        "EncryptedFileSystem=1, or turn the variable off",
                        setting->name())};
  }
  return {};
}

Failure check_server_may_write() {
  if (!innodb_read_only.is_on(nullptr)) return {};
  return {Error::illegal_change, "this server has innodb_read_only; write through another, or restart it without that"};
}

}  // namespace ndb::mariadb
