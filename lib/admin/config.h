// The cluster's configuration, fetched: a generation of ours with its text, or what a stock management server
// serves.
#pragma once
#include <string>

#include "admin/status.h"
#include "admin/client.h"
#include "config/config.h"

namespace ndb::admin {

struct StoredConfig {
  config::Config config;
  std::string text;    // as it was given; of a stock server: printed from what it serves
  std::string binary;  // what a stock server serves
  std::uint64_t generation = 0;
  std::uint64_t primary = 0;  // PrimaryMGMNode of a stock server
  std::int64_t when_s = 0;
  std::string who, source, message;
  std::string name;                                     // of the cluster, whether the text says it or not
  bool stock() const noexcept { return config.stock; }  // it is of a server of NDB's
};
// generation 0 = the present one. Fails when the text cannot be parsed (bad_definition): it was accepted once, by
// another version of the product.
Result<StoredConfig> read_config(Client& tool, std::uint64_t generation = 0);
// What a data node runs with: of ours its generation; a stock server asks the node.
Result<StoredConfig> read_config_of_node(Client& tool, const ClusterStatus& status, NodeId node);
// Every value written out, as ini text; not from a stock server.
Result<std::string> read_effective_config(Client& tool, std::uint64_t generation = 0);

// `next` in the language in which the present configuration is written.
std::string next_text(const StoredConfig& present, const config::Config& next);

// Gives a stock server its next generation, unless `present` is not the present one any more. Both go to the ledger.
Failure set_stock_config(Client& tool, const StoredConfig& present, const std::string& binary,
                         const std::string& source, const std::string& message);
Result<std::string> stock_history(Client& tool, std::uint64_t limit);  // as `ndb config history` answers

// "ann@ws1"
std::string who_am_i();

}  // namespace ndb::admin
