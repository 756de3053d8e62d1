// The requests to a management server that change definitions. Every program sends these.
#pragma once
#include "meta/command.h"
#include "text/answer.h"

namespace ndb::schema {

struct Request {
  std::string command{};
  text::Keys keys{};
  std::string bulk{};
};

Request create_request(const meta::Table& t, bool if_not_exists);
Request alter_request(const meta::AlterTable& change, const meta::Table& t);
Request redefine_request(const meta::Table& definition);
Request drop_request(const std::string& table, bool if_exists, bool unchecked);

Request change_request(const std::string& table, const meta::TableChange& change);
Request request_for(const meta::RenameTables& renames);
Request request_for(const meta::ExchangeTable& exchange);

Request request_for(const meta::CreateDatabase& x);
Request request_for(const meta::AlterDatabase& x);
Request request_for(const meta::DropDatabase& x);

}  // namespace ndb::schema
