#include "restoration.h"

#include <algorithm>

#include "text/table.h"

namespace ndb::restore {

Failure Restoration::choose(const std::vector<Candidate>& tables) {
  std::map<std::string, std::string> taken;  // name here -> name in the backup
  std::set<std::string> found;
  auto named = [](const std::set<std::string>& names, const Candidate& t) {
    return names.count(t.name) != 0 || names.count(t.full_name) != 0;
  };
  for (const Candidate& t : tables) {
    for (const std::string& name : {t.name, t.full_name}) found.insert(name);
    if ((!options_.include.empty() && !named(options_.include, t)) || named(options_.exclude, t)) continue;
    Restored r;
    r.from = t.full_name;
    r.name = t.name;
    for (const std::string& name : {t.name, r.from}) {
      if (const auto i = options_.renamed.find(name); i != options_.renamed.end()) r.name = i->second;
    }
    const auto [other, fresh] = taken.emplace(r.name, r.from);
    if (!fresh) {
      return {Error::bad_definition, "tables '" + other->second + "' and '" + r.from + "' would both be called '" +
                                         r.name + "': give one of them another name with --rename=" + r.from + ":NAME"};
    }
    restored_[t.id] = std::move(r);
  }
  for (const std::string& name : options_.include) {
    if (found.count(name) == 0) return {Error::no_such_table, "the backup has no table '" + name + "'"};
  }
  for (const auto& [name, to] : options_.renamed) {
    if (found.count(name) == 0) return {Error::no_such_table, "the backup has no table '" + name + "' to rename"};
  }
  return restored_.empty() ? Failure{Error::no_such_table, "the backup has no such tables"} : Failure{};
}

Failure Restoration::create(std::uint32_t id, const meta::Table& definition) {
  text::Json json;
  json.object().member("name", definition.name).member("if_not_exists", true);
  text::write_definition(json, definition);
  auto reply = tool_.change("ndb create table", {}, {}, json.end_object().text());
  if (!reply) return {reply.error(), "table '" + definition.name + "': " + reply.failure().sentence()};
  restored_[id].created = reply->value("changed") == "1";
  return {};
}

Failure Restoration::open_loader(Restored& r) {
  auto servers = cli::find_connectstring(tool_.connectstring);
  if (!servers) return servers.failure();
  client::ClientOptions client = cli::client_options(*servers);
  client.slots = static_cast<std::uint32_t>(options_.load.inflight);
  place_ = r.name;
  loader_ = std::make_unique<cli::Loader>(
      std::move(client), options_.load,
      [this, &r](const cli::Origin&, cli::LoadResult load_result, Error e) -> Failure {
        r.written += load_result == cli::LoadResult::loaded;
        r.there += load_result == cli::LoadResult::there;
        if (load_result == cli::LoadResult::loaded || load_result == cli::LoadResult::there) return {};
        r.rejected++;
        reject("table '" + r.name + "': " +
               (load_result == cli::LoadResult::conflict
                    ? "a row with this primary key exists already, with other values"
                    : std::string(error_info(e).sentence)));
        return {};
      });
  return loader_->open_table(r.name);
}

Failure Restoration::close_loader() {
  if (!loader_) return {};
  const Failure f = loader_->finish();
  loader_.reset();
  return f;
}

}  // namespace ndb::restore
