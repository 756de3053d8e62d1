// Definitions in the words of this server, for one without the engine.
#pragma once
#include "server.h"

#include "binlog/statement.h"
#include "client/cluster.h"

namespace ndb::mariadb {

Time_zone* time_zone_of(binlog::Zone zone);
CHARSET_INFO* charset_for_log(const std::string& name);  // utf8mb4, if the server lacks it

class ServerDialect final : public binlog::Dialect {
 public:
  ServerDialect(THD* thd, client::Cluster& cluster) : thd_(thd), cluster_(cluster) {}

  binlog::Name name_of(const meta::Table& t) override;
  Result<binlog::TableClauses> clauses_of(const meta::TableState& table, binlog::Zone zone) override;
  std::string clause_of(const meta::Table& child, const meta::ForeignKey& key) override;
  std::string encode(const std::string& utf8, const std::string& charset) override;

 private:
  THD* thd_;
  client::Cluster& cluster_;
};

}  // namespace ndb::mariadb
