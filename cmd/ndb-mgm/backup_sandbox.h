// Runs ndb-restore against a sandbox with one replica, which exists only for that time.
//
// The sandbox and the restore see nothing that names the real cluster: no connect string, no certificate, no ndb.toml.
// All their files are in one private directory below archive::directory_for_copies(). If this process is killed,
// ndb-sandbox still removes its sandbox.
#pragma once
#include <string>
#include <vector>

#include "archive/remote.h"
#include "view/json_value.h"

namespace ndb::cli {

struct SandboxNeeds {
  std::uint64_t nodes = 1;
  std::uint64_t row_bytes = 0;        // in DataMemory, of all nodes together
  std::uint64_t data_file_bytes = 0;  // of the tablespaces of each node
  std::uint64_t copied_bytes = 0;     // of the backup, if it must be brought to this host
};

// The DataMemory of each node. not_enough_memory: this host lacks the memory or the disk space.
Result<std::uint64_t> find_sandbox_room(const SandboxNeeds& needs);

struct SandboxRestore {
  std::uint64_t nodes = 1, data_memory = 0;
  std::vector<std::string> arguments{};  // of ndb-restore; paths are absolute
  archive::Source input{};               // its standard input; may be empty
  std::string passphrases{};
  bool encrypts = false;  // the sandbox's files, with a password that nobody keeps
};

struct SandboxOutcome {
  // cancelled: by a signal; not_enough_memory: the host has had too little room after all; not_supported:
  // it lacks a program.
  Failure failure{};
  view::JsonValue report{};  // of ndb-restore
  std::vector<std::string> warnings{};
};

// Returns when the sandbox is gone, also after SIGINT, SIGTERM or SIGHUP.
SandboxOutcome restore_into_sandbox(const SandboxRestore& restore);

}  // namespace ndb::cli
