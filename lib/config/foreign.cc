#include "config/foreign.h"

#include <algorithm>
#include <initializer_list>

#include "base/text.h"
#include "config/memory.h"
#include "config/raw.h"

namespace ndb::config {
namespace {

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view n) { return same_name(n, name); });
}

bool is_of_rondb(Kind kind, std::string_view name) {
  if (is_among(name, {"UseOnlyIPv4"})) return kind != Kind::system;
  if (is_among(name, {"FileSystemPathPidfile"})) return kind == Kind::ndbd || kind == Kind::ndb_mgmd;
  return kind == Kind::ndbd &&
         is_among(name, {"ActivateRateLimits", "BackupSchemaMemory", "FullRestartLogs", "KeyBatchSizeQueryWorker",
                         "LowLatency", "MaxNoOfSchemaObjects", "MaxRRGroupSize", "OsCpuOverhead", "OsStaticOverhead",
                         "ReplicationMemory", "ScanBatchSizeQueryWorker", "SchemaMemory", "UndoBuffer", "UseLdmThreads",
                         "UseQueryThreadLockedReads", "UseTcInRRGroup", "UseTcThreads"});
}

bool was_removed_from_ndb(Kind kind, bool is_default, std::string_view name) {
  if (is_link(kind)) return is_default && same_name(name, "PortNumber");
  if (kind == Kind::ndb_mgmd) return same_name(name, "MaxNoOfSavedEvents");
  return kind == Kind::ndbd &&
         is_among(name, {"AllowedSpinOverhead", "DiskCheckpointSpeed", "DiskCheckpointSpeedInRestart", "MaxNoOfIndexes",
                         "NoOfDiskPagesToDiskAfterRestartACC", "NoOfDiskPagesToDiskAfterRestartTUP",
                         "NoOfDiskPagesToDiskDuringRestartACC", "NoOfDiskPagesToDiskDuringRestartTUP",
                         "ReservedSendBufferMemory"});
}

// For these RonDB takes 0, which is below their range, as a request to choose the value.
bool is_left_to_rondb(Kind kind, std::string_view name, std::string_view value) {
  if (value != "0" && value != "0M") return false;
  if (same_name(name, "TotalSendBufferMemory")) return is_node(kind);
  return kind == Kind::ndbd &&
         is_among(name, {"DataMemory", "DiskPageBufferMemory", "IndexMemory", "LongMessageBuffer", "MaxNoOfAttributes",
                         "MaxNoOfExecutionThreads", "MaxNoOfTables", "RedoBuffer"});
}

}  // namespace

std::string why_ignored(Kind kind, bool is_default, std::string_view name, std::string_view value) {
  if (is_of_rondb(kind, name)) return "parameter " + quoted(name) + " is RonDB's, and is ignored here";
  // No error: release 1.1 took any text here, and its configurations stay valid.
  if (std::string why;
      kind == Kind::ndbd && same_name(name, kTotalMemory) && !parse_value(*find_parameter(kind, name), value, &why))
    return "parameter " + quoted(name) + " " + why + "; the line is ignored";
  if (was_removed_from_ndb(kind, is_default, name))
    return "parameter " + quoted(name) + " is of an earlier release of NDB, and is ignored here";
  std::string unused;
  const Parameter* p = is_left_to_rondb(kind, name, value) ? find_parameter(kind, name) : nullptr;
  if (p != nullptr && !parse_value(*p, value, &unused))
    return "parameter " + quoted(name) + " is 0, which lets RonDB choose a value; the line is ignored here";
  return {};
}

std::string why_section_ignored(std::string_view name) {
  return same_name(name, "sci") ? "[sci] is of an earlier release of NDB, and is ignored here; links use TCP" : "";
}

}  // namespace ndb::config
