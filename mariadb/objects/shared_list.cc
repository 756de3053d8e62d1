#include "shared_list.h"

#include <my_dir.h>

#include "os/files.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kSharedList = "ndb_objects", kUnsentList = "ndb_unsent_objects",
                           kTiedList = "ndb_local_objects";
constexpr char kUsedMark = '>';  // before a kind: the last name without it uses this one

ObjectUses read_object_list(std::string_view file, std::uint64_t* cluster) {
  const std::string bytes = *os::read_file(in_data_directory(file));
  Reader r(bytes);
  const std::uint64_t id = r.u64();
  ObjectUses list;
  for (ObjectNames* used = nullptr; r.left() > 0 && !r.bad();) {
    const ObjectName name{std::string(r.bytes32()), std::string(r.bytes32()), std::string(r.bytes32())};
    if (used != nullptr && name.kind.starts_with(kUsedMark)) {
      used->insert({name.kind.substr(1), name.database, name.name});
    } else {
      used = &list[name];
    }
  }
  if (r.bad() || list.empty()) return {};
  *cluster = id;
  return list;
}

void put_listed(const ObjectName& name, Writer& w) {
  w.bytes32(name.kind);
  w.bytes32(name.database);
  w.bytes32(name.name);
}

void put_listed(const ObjectUses::value_type& object, Writer& w) {
  put_listed(object.first, w);
  for (const ObjectName& used : object.second)
    put_listed(ObjectName{kUsedMark + used.kind, used.database, used.name}, w);
}

ObjectNames listed_names(const ObjectUses& list) {
  ObjectNames names;
  for (const auto& [name, used] : list) names.insert(name);
  return names;
}

}  // namespace

ObjectLists::ObjectLists() {
  saved_tied_ = tied = read_object_list(kTiedList, &cluster);
  saved_unsent_ = unsent = listed_names(read_object_list(kUnsentList, &cluster));
  saved_shared_ = shared = listed_names(read_object_list(kSharedList, &cluster));
  if (MY_STAT file{}; my_stat(in_data_directory(kUnsentList).c_str(), &file, MYF(0)) != nullptr)
    unsent_at_s = static_cast<std::uint64_t>(file.st_mtime);
  standing().set_names(shared, listed_names(tied));
}

void ObjectLists::send_later(const ObjectName& name) {
  if (unsent.insert(name).second) unsent_at_s = static_cast<std::uint64_t>(os::unix_now_ns() / kSecond);
}

template <class List>
Failure ObjectLists::save(std::string_view file, const List& list, List* saved) const {
  if (list == *saved) return {};
  Writer w;
  w.u64(cluster);
  for (const auto& entry : list) put_listed(entry, w);
  if (Failure failure = os::write_file_atomically(in_data_directory(file), w.view(), 0660)) return failure;
  *saved = list;
  return {};
}

Failure ObjectLists::save() {
  if (shared != saved_shared_ || tied != saved_tied_) standing().set_names(shared, listed_names(tied));
  if (Failure failure = save(kSharedList, shared, &saved_shared_)) return failure;
  if (Failure failure = save(kUnsentList, unsent, &saved_unsent_)) return failure;
  return save(kTiedList, tied, &saved_tied_);
}

}  // namespace ndb::mariadb
