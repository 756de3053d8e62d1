#include "config/settings.h"

#include <algorithm>

#include "env/limits.h"

namespace ndb::config {

namespace {

using Text = std::string_view;

Time ms(Text v) { return static_cast<Time>(to_number(v)) * kMillisecond; }
Time ms_or_never(Text v) { return to_number(v) == 0 ? kNever : ms(v); }
std::uint32_t number(Text v) { return static_cast<std::uint32_t>(to_number(v)); }

struct Field {
  Text parameter;
  void (*take)(Settings& s, Text v);
};
constexpr Field kFields[] = {
    {"HostName", [](Settings& s, Text v) { s.host = v; }},
    {"ServerPort", [](Settings& s, Text v) { s.port = static_cast<std::uint16_t>(to_number(v)); }},
    {"DataDir", [](Settings& s, Text v) { s.data_dir = v; }},
    {"FileSystemPath", [](Settings& s, Text v) { s.file_system_path = v; }},
    {"BackupDataDir", [](Settings& s, Text v) { s.backup_dir = v; }},
    {"FileSystemPathDD", [](Settings& s, Text v) { s.disk_data_path = v; }},
    {"FileSystemPathDataFiles", [](Settings& s, Text v) { s.data_files_path = v; }},
    {"DiskPageBufferMemory", [](Settings& s, Text v) { s.disk_cache_bytes = to_number(v); }},
    {"DiskIOThreadPool", [](Settings& s, Text v) { s.disk_threads = number(v); }},
    {"NoOfReplicas", [](Settings& s, Text v) { s.replicas = number(v); }},
    {"ThreadConfig", [](Settings& s, Text v) { s.thread_config = v; }},
    {"MaxNoOfExecutionThreads", [](Settings& s, Text v) { s.execution_threads = to_number(v); }},
    {"FragmentLogFileSize", [](Settings& s, Text v) { s.redo_file_bytes = to_number(v); }},
    {"NoOfFragmentLogFiles", [](Settings& s, Text v) { s.redo_files = number(v); }},
    {"InitFragmentLogFiles", [](Settings& s, Text v) { s.write_redo_files = v == "full"; }},
    {"Diskless", [](Settings& s, Text v) { s.diskless = v == "1"; }},
    {"RequireTls", [](Settings& s, Text v) { s.require_tls = v != "0"; }},
    {"RequireCertificate", [](Settings& s, Text v) { s.require_certificate = v != "0"; }},
    {"EncryptedFileSystem", [](Settings& s, Text v) { s.encrypted_files = v != "0"; }},
    {"RequireEncryptedBackup", [](Settings& s, Text v) { s.require_encrypted_backup = v != "0"; }},
    {"LockPagesInMainMemory", [](Settings& s, Text v) { s.lock_memory = v != "0"; }},
    {"RealtimeScheduler", [](Settings& s, Text v) { s.real_time = v == "1"; }},
    {"StartFailureTimeout", [](Settings& s, Text v) { s.start_failure = ms_or_never(v); }},
    {"DataMemory", [](Settings& s, Text v) { s.data_memory = to_number(v); }},
    {"TransactionDeadlockDetectionTimeout", [](Settings& s, Text v) { s.lock_wait = ms(v); }},
    {"TransactionInactiveTimeout",
     [](Settings& s, Text v) {
       const bool no_limit = to_number(v) == find_parameter(Kind::ndbd, "TransactionInactiveTimeout")->most;
       s.inactive = no_limit ? kNever : ms_or_never(v);
     }},
    {"DrainTimeout", [](Settings& s, Text v) { s.drain_timeout = ms(v); }},
    {"SlowDiskTimeout", [](Settings& s, Text v) { s.slow_disk_timeout = ms_or_never(v); }},
    {"FeedBeforeImages", [](Settings& s, Text v) { s.before_images = v == "1"; }},
    {"TimeBetweenGlobalCheckpointsTimeout", [](Settings& s, Text v) { s.disk_timeout = std::max(ms(v), kSecond); }},
    {"HeartbeatIntervalDbDb", [](Settings& s, Text v) { s.heartbeat_interval = ms(v); }},
    {"HeartbeatIntervalDbApi", [](Settings& s, Text v) { s.client_interval = ms(v); }},
    {"TimeBetweenEpochs", [](Settings& s, Text v) { s.between_epochs = ms(v); }},
    {"TimeBetweenGlobalCheckpoints", [](Settings& s, Text v) { s.between_durable_epochs = ms(v); }},
    {"StartNoNodegroupTimeout", [](Settings& s, Text v) { s.start_no_group = ms_or_never(v); }},
    {"StartPartialTimeout", [](Settings& s, Text v) { s.start_partial = ms_or_never(v); }},
    {"StartPartitionedTimeout", [](Settings& s, Text v) { s.start_partitioned = ms_or_never(v); }},
};

void take(Settings& s, const Parameter& p, Text value) {
  if (p.name.starts_with("LogLevel")) s.log_levels[p.key] = static_cast<int>(to_number(value));
  for (const Field& f : kFields) {
    if (f.parameter == p.name) f.take(s, value);
  }
}

}  // namespace

Settings::Settings() {
  for (const Parameter& p : parameters()) {
    if (p.kind == Kind::ndbd) take(*this, p, p.default_value);
  }
}

void Settings::set(std::string_view parameter, std::string_view value) {
  const Parameter* p = find_parameter(Kind::ndbd, parameter);
  std::string error;
  if (p != nullptr && !value.empty() && parse_value(*p, value, &error)) take(*this, *p, value);
}

std::uint8_t Settings::workers() const {
  const std::uint64_t wish = ldm_threads(thread_config).value_or(execution_threads / 2);
  return static_cast<std::uint8_t>(std::clamp<std::uint64_t>(wish, 1, limits::kWorkersMax));
}

Settings settings_of(const Config& config, const Node& node) {
  Settings s;
  for (const auto& [parameter, value] : effective_values(config, node)) s.set(parameter, value);
  if (s.file_system_path.empty()) s.file_system_path = s.data_dir;
  if (s.backup_dir.empty()) s.backup_dir = s.file_system_path;
  if (s.data_files_path.empty()) s.data_files_path = s.disk_data_path.empty() ? s.file_system_path : s.disk_data_path;
  return s;
}

}  // namespace ndb::config
