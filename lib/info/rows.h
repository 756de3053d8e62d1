// The functions that fill the tables of tables.cc, and what they share. Included by lib/info only.
#pragma once
#include <concepts>
#include <optional>

#include "base/text.h"
#include "client/inspection.h"
#include "info/management.h"
#include "info/tables.h"

namespace ndb::info {

// ---- node_rows.cc
Failure fill_nodes(const Sources& sources, Contents* out);
Failure fill_processes(const Sources& sources, Contents* out);
Failure fill_membership(const Sources& sources, Contents* out);
Failure fill_memoryusage(const Sources& sources, Contents* out);
Failure fill_counters(const Sources& sources, Contents* out);
Failure fill_logspaces(const Sources& sources, Contents* out);
Failure fill_config_nodes(const Sources& sources, Contents* out);

// ---- table_rows.cc
Failure fill_dict_obj_info(const Sources& sources, Contents* out);
Failure fill_table_fragments(const Sources& sources, Contents* out);
Failure fill_table_distribution_status(const Sources& sources, Contents* out);
Failure fill_memory_per_fragment(const Sources& sources, Contents* out);
Failure fill_operations_per_fragment(const Sources& sources, Contents* out);
Failure fill_locks_per_fragment(const Sources& sources, Contents* out);
Failure fill_dictionary_tables(const Sources& sources, Contents* out);
Failure fill_jobs(const Sources& sources, Contents* out);

// ---- transaction_rows.cc
Failure fill_cluster_transactions(const Sources& sources, Contents* out);
Failure fill_cluster_operations(const Sources& sources, Contents* out);
Failure fill_cluster_locks(const Sources& sources, Contents* out);
Failure fill_server_transactions(const Sources& sources, Contents* out);
Failure fill_server_operations(const Sources& sources, Contents* out);
Failure fill_server_locks(const Sources& sources, Contents* out);

// ---- usage_rows.cc
Failure fill_cpustat(const Sources& sources, Contents* out);
Failure fill_threads(const Sources& sources, Contents* out);
Failure fill_threadstat(const Sources& sources, Contents* out);
Failure fill_disk_write_speed_aggregate(const Sources& sources, Contents* out);
Failure fill_logbuffers(const Sources& sources, Contents* out);
Failure fill_resources(const Sources& sources, Contents* out);
Failure fill_restart_info(const Sources& sources, Contents* out);
Failure fill_tc_time_track_stats(const Sources& sources, Contents* out);
Failure fill_transporters(const Sources& sources, Contents* out);

// ---- disk_rows.cc
Failure fill_files(const Sources& sources, Contents* out);
Failure fill_diskpagebuffer(const Sources& sources, Contents* out);

// ---- config_rows.cc
Failure fill_config_params(const Sources& sources, Contents* out);
Failure fill_config_values(const Sources& sources, Contents* out);

inline constexpr std::monostate kNull;

inline Value value_of(std::monostate) { return {}; }
inline Value value_of(std::integral auto number) { return static_cast<std::int64_t>(number); }
inline Value value_of(std::string_view text) { return std::string(text); }
template <class T>
Value value_of(const std::optional<T>& known) {
  return known ? value_of(*known) : Value();
}

inline std::uint64_t pages_of(std::uint64_t bytes) { return (bytes + limits::kPageBytes - 1) / limits::kPageBytes; }

// Null in the place of 0 or an empty text.
template <class T>
std::optional<T> if_any(T value) {
  return value == T{} ? std::nullopt : std::optional<T>(std::move(value));
}

// By value, since members of packed structs are among them.
template <class... Values>
// NOLINTNEXTLINE(performance-unnecessary-value-param)
void add_row(Contents* out, Values... values) {
  out->rows.push_back({value_of(values)...});
}

inline void warn_of_silence(NodeId node, Contents* out) {
  out->warnings.push_back(fmt::format("node {} does not answer; its figures are missing", node));
}

template <class T>
void warn_of_gaps(const client::Inspected<T>& inspected, Contents* out) {
  for (const NodeId node : inspected.silent) warn_of_silence(node, out);
}

}  // namespace ndb::info
