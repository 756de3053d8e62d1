#include "servers/messages.h"

#include "base/text.h"
#include "meta/names.h"

namespace ndb::servers {
namespace {
constexpr std::string_view kDatabaseOfGates = "children of ";  // no database of MariaDB ends with a blank
}  // namespace

Resource Resource::of(const meta::Table& t, Mode mode) {
  return {Space::table, t.database, std::string(own_name(t)), mode};
}

Resource Resource::gate_of(std::string_view parent) {
  return {Space::table, std::string(kDatabaseOfGates), lowered(std::string(parent)), Mode::exclusive};
}

bool Resource::is_gate() const { return space == Space::table && database == kDatabaseOfGates; }

bool Resource::needs_members() const { return space != Space::name && space != Space::objects && mode >= Mode::shared; }

bool is_well_formed(const Claim& claim) {
  if (claim.id == 0 || claim.kind < Claim::Kind::lock || claim.kind > Claim::Kind::publication) return false;
  if (claim.kind == Claim::Kind::publication) return claim.resources.empty();
  return std::ranges::all_of(claim.resources, [](const Resource& r) {
    return r.space >= Space::table && r.space <= Space::commits && r.mode >= Mode::intent && r.mode <= Mode::exclusive;
  });
}

}  // namespace ndb::servers
