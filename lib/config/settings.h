// What data nodes obey of a configuration, as typed values. The parameter table has the defaults and the ranges; only
// this file makes numbers and times of them, once per generation.
//
// A parameter that a process begins to obey becomes a member here, gets a line in settings.cc and kUsed in the table.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "config/config.h"

namespace ndb::config {

struct Settings {
  Settings();  // the table's defaults
  // Takes a value in canonical text. Without effect: a parameter that is not here, and a value that the table does not
  // allow.
  void set(std::string_view parameter, std::string_view value);

  // --- until the node's next start
  std::string host;
  std::uint16_t port = 0;  // 0 = the system chooses one
  std::string data_dir, file_system_path, backup_dir;
  std::string disk_data_path;   // FileSystemPathDD
  std::string data_files_path;  // settings_of() falls back to disk_data_path, then to file_system_path
  std::uint64_t disk_cache_bytes = 0;
  std::uint32_t disk_threads = 0;
  std::uint32_t replicas = 0;
  std::string thread_config;  // see workers()
  std::uint64_t execution_threads = 0;
  std::uint64_t redo_file_bytes = 0;
  std::uint32_t redo_files = 0;
  bool write_redo_files = false;  // when they are made
  bool diskless = false;
  bool real_time = false;
  bool require_tls = false, require_certificate = false, encrypted_files = false, lock_memory = false;
  bool require_encrypted_backup = false;
  Time start_failure = kNever;

  // --- at once
  std::uint64_t data_memory = 0;
  Time lock_wait = 0;
  Time inactive = kNever;
  Time client_interval = 0;  // between heartbeats
  bool before_images = false;
  Time disk_timeout = kNever;

  // --- at once, and one value for the whole cluster: that of its first data node
  Time heartbeat_interval = 0;
  Time drain_timeout = 0;
  Time slow_disk_timeout = kNever;
  Time between_epochs = 0;
  Time between_durable_epochs = 0;
  Time start_no_group = kNever, start_partial = kNever, start_partitioned = kNever;
  std::map<std::uint32_t, int> log_levels;  // by category of events: the key of its LogLevel.. in the table

  std::uint8_t workers() const;  // by ThreadConfig, else half of MaxNoOfExecutionThreads
};

Settings settings_of(const Config& config, const Node& node);

}  // namespace ndb::config
