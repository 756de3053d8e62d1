#include "shared_list.h"

#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kSharedList = "ndb_objects";

}  // namespace

SharedList read_shared_list() {
  const std::string bytes = *os::read_file(in_data_directory(kSharedList));
  Reader r(bytes);
  SharedList list{r.u64(), {}};
  while (r.left() > 0 && !r.bad())
    list.names.insert({std::string(r.bytes32()), std::string(r.bytes32()), std::string(r.bytes32())});
  return r.bad() ? SharedList{} : list;
}

Failure write_shared_list(const SharedList& list) {
  Writer w;
  w.u64(list.cluster);
  for (const ObjectName& name : list.names) w.bytes32(name.kind), w.bytes32(name.database), w.bytes32(name.name);
  return os::write_file_atomically(in_data_directory(kSharedList), w.view(), 0660);
}

}  // namespace ndb::mariadb
