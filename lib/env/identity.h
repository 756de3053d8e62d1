// Who is at the other end of a link, as its certificate says, and what that allows (I12, docs/SECURITY.md).
#pragma once
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/text.h"

namespace ndb::env {

// Each role has the rights of the one before it.
enum class Role : std::uint8_t { none, monitor, reader, application, operator_, node };
inline constexpr const char* kRoles[] = {"none", "monitor", "reader", "application", "operator", "node"};

// The first three are granted by table.
enum class Right : std::uint8_t { read, write, schema, observe, operate, join };
inline constexpr const char* kRights[] = {"read", "write", "schema", "observe", "operate", "join"};
inline constexpr Role kLeastRole[] = {Role::reader,  Role::application, Role::application,
                                      Role::monitor, Role::operator_,   Role::node};

inline constexpr std::int64_t kDay_s = 86'400, kExpiryNotice_s = 30 * kDay_s;

struct Identity {
  std::string name, serial;
  Role role = Role::none;
  NodeId node = 0;                                 // the only id that a node may use; 0: any
  std::array<std::vector<std::string>, 3> tables;  // by right: names, or beginnings followed by *
  std::int64_t expires_s = 0;

  bool restricted() const { return role < Role::operator_; }
  bool has(Right right) const { return role >= kLeastRole[static_cast<int>(right)]; }
  // An empty name stands for all tables. Whoever may write a table may read it.
  bool has(Right right, std::string_view table) const {
    if (!has(right) || !restricted() || right > Right::schema) return has(right);
    const auto matches = [&](std::string_view p) {
      return p.ends_with('*') ? same_name(p.substr(0, p.size() - 1), table.substr(0, p.size() - 1))
                              : !p.empty() && same_name(p, table);
    };
    return std::ranges::any_of(tables[static_cast<std::size_t>(right)], matches) ||
           (right == Right::read && has(Right::write, table));
  }
  std::string lacks(Right right) const {
    return fmt::format("certificate '{}' (role {}) lacks the right '{}'", name, kRoles[static_cast<int>(role)],
                       kRights[static_cast<int>(right)]);
  }
};

}  // namespace ndb::env
