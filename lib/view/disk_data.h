// Tablespaces and what the nodes report of them: the member "disk" of `ndb status`.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "meta/tablespaces.h"
#include "wire/disk_report.h"

namespace ndb::text {
class Json;
}

namespace ndb::view {

class JsonValue;

struct DiskData {
  static constexpr std::size_t kMovingNamed = 16;

  meta::DiskObjects objects;
  std::map<NodeId, wire::DiskReport> nodes;  // those that run, and have reported on data files
  std::vector<std::string> moving;           // the first tables whose columns move between memory and disk
};

void write_disk_data(text::Json& json, const DiskData& disk);  // as one value
DiskData read_disk_data(const JsonValue& json);

// Null: the report does not name it.
const wire::DiskReport::File* file_in(const wire::DiskReport& report, meta::DataFileId id);
const wire::DiskReport::Space* space_in(const wire::DiskReport& report, meta::TablespaceId id);

// Rows as `ndb-mgm report disk` and the status page show them. Names that begin with '#' head numbers.
struct DiskTable {
  std::vector<std::string_view> names;
  std::vector<std::vector<std::string>> rows;
};
DiskTable tablespace_table(const DiskData& disk);  // one row for each node and tablespace
DiskTable disk_work_table(const DiskData& disk);   // one for each node: its cache, cleaner and scrub

}  // namespace ndb::view
