// Parameter values set in running processes only (`ndb set live`). They override the configuration until the process
// ends or they are withdrawn.
//
//   "name=value"    sets a value; "name=": as configured again
//   "?name=value"   keeps a value when the configuration changes, unless it keeps one already; "?name=": no longer
//
// A value that is set wins over one that is kept.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/settings.h"
#include "meta/catalog.h"

namespace ndb::control {

class LiveValues {
 public:
  // An empty value: as configured again.
  void set(const std::string& name, const std::string& value) {
    kept_.erase(name);
    put(told_, name, value);
  }
  // Applies an order. Returns the name and the value in effect (empty: as configured). No name: it was not an order.
  std::pair<std::string, std::string> take(std::string_view text) {
    const std::size_t equal = text.find('=');
    if (equal == std::string_view::npos) return {};
    const bool keep = text.starts_with('?');
    const std::string name(text.substr(keep ? 1 : 0, equal - (keep ? 1 : 0)));
    const std::string value(text.substr(equal + 1));
    if (!keep) {
      set(name, value);
    } else if (value.empty() || !kept_.contains(name)) {
      put(kept_, name, value);
    }
    const std::string* now = find(name);
    return {name, now != nullptr ? *now : std::string()};
  }
  const std::string* find(std::string_view name) const {
    for (const Values* v : {&told_, &kept_}) {
      if (const auto i = v->find(name); i != v->end()) return &i->second;
    }
    return nullptr;
  }

  // The settings of a data node: as configured, and as set here. Node 0: the first one, whose values count where the
  // whole cluster has one value.
  config::Settings settings(const meta::Catalog& catalog, NodeId node = 0) const;

  // The DataMemory of a data node, also where that follows from its host (config/memory.h). `host_bytes` 0: unknown.
  std::uint64_t data_memory(const meta::Catalog& catalog, NodeId node, std::uint64_t host_bytes) const;

  // The override of this parameter as "name=value" or "name=?value"; empty: none.
  std::string line(const std::string& name) const {
    if (const auto i = told_.find(name); i != told_.end()) return name + "=" + i->second;
    if (const auto i = kept_.find(name); i != kept_.end()) return name + "=?" + i->second;
    return {};
  }
  std::vector<std::string> lines() const {
    std::vector<std::string> all;
    for (const auto& [name, value] : told_) all.push_back(line(name));
    for (const auto& [name, value] : kept_) {
      if (told_.count(name) == 0) all.push_back(line(name));
    }
    return all;
  }
  // The configuration's former values, which apply until the next start, whatever it says now.
  using Values = std::map<std::string, std::string, std::less<>>;
  const Values& kept() const { return kept_; }

 private:
  static void put(Values& values, const std::string& name, const std::string& value) {
    if (value.empty())
      values.erase(name);
    else
      values[name] = value;
  }

  Values told_, kept_;
};

}  // namespace ndb::control
