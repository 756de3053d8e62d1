// The directory of a sandbox. It holds the servers' files under their usual names, `config.ini`, the management
// server's `port`, and a file `.ndb-sandbox`, which says where and with which options the sandbox was made.
#pragma once
#include <sys/types.h>

#include <map>
#include <string>

#include "os/files.h"
#include "sandbox/shape.h"

namespace ndb::sandbox {

class Directory {
 public:
  static constexpr const char* kConfiguration = "config.ini";
  static constexpr const char* kProposal = "config.new.ini";  // while it is applied
  static constexpr const char* kPort = "port";
  static constexpr unsigned kFileMode = 0600;

  explicit Directory(const std::string& path);
  const std::string& path() const { return path_; }  // absolute
  std::string file(std::string_view name) const { return path_ + "/" + std::string(name); }

  // Only one command at a time changes a sandbox. Error::in_use: another one does. The directory must exist.
  Result<os::Fd> lock() const;
  bool holds_sandbox() const;
  Failure check_access() const;          // refuses the sandbox of another user
  Failure make(const Shape& completed);  // in an empty directory
  Failure make_private() const;          // its own files; the servers see to theirs
  // Refuses a sandbox that was made elsewhere, or otherwise than the options that were given say.
  Failure check(const Shape& given) const;
  // Removes the sandbox's files, and the directory unless it holds others.
  Failure remove() const;

  std::map<NodeId, pid_t> servers() const;  // those that run
  std::vector<NodeId> nodes_with_files() const;
  Result<std::string> connectstring() const;
  std::string last_words(NodeId server) const;  // of its log

 private:
  std::string data_dir() const;  // how the configuration names it

  std::string path_;
};

}  // namespace ndb::sandbox
