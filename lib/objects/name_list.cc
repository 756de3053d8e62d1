#include "objects/name_list.h"

namespace ndb::objects {
namespace {

constexpr std::string_view kListFile = "ndb_objects";

}  // namespace

ObjectUses names_in_list(Bytes file, std::uint64_t* cluster) {
  Reader r(file);
  *cluster = r.u64();
  ObjectUses list;
  for (ObjectNames* following = nullptr; r.left() > 0 && !r.bad();) {
    const ObjectName name{std::string(r.bytes32()), std::string(r.bytes32()), std::string(r.bytes32())};
    if (following != nullptr && name.kind.starts_with('>')) {
      following->insert(name);
    } else {
      following = &list[name];
    }
  }
  return r.bad() ? ObjectUses() : list;
}

NameList::NameList(Home& home) : home_(home), names_(names_of(names_in_list(home.read_file(kListFile), &cluster_))) {
  home_.bulletin().set_shared(names_);
}

Failure NameList::change(const ObjectNames& added, const ObjectNames& removed) {
  const auto is_listed = [this](const ObjectName& name) { return contains(name); };
  if (std::ranges::all_of(added, is_listed) && std::ranges::none_of(removed, is_listed)) return {};
  ObjectNames names = names_;
  names.insert(added.begin(), added.end());
  for (const ObjectName& name : removed) names.erase(name);
  Writer w;
  w.u64(cluster_);
  for (const ObjectName& name : names) {
    for (const std::string* part : {&name.kind, &name.database, &name.name}) w.bytes32(*part);
  }
  if (Failure failure = home_.write_file(kListFile, w.view())) return failure;
  names_ = std::move(names);
  home_.bulletin().set_shared(names_);
  return {};
}

// The file names the other cluster until the next change.
void NameList::join(std::uint64_t cluster) {
  cluster_ = cluster;
  names_.clear();
  home_.bulletin().set_shared(names_);
}

}  // namespace ndb::objects
