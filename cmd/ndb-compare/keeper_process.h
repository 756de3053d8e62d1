// The child's side of replica_keeper.h.
#pragma once
#include <chrono>
#include <csignal>

#include "os/files.h"
#include "sides.h"

namespace ndb::compare {

inline constexpr std::chrono::seconds kParentSilenceMax{30};
inline constexpr std::chrono::seconds kResumeTried{30};
// Makes the keeper close its standard error: a pipeline must not wait for a process that its parent has left behind.
inline constexpr int kReleaseOutputSignal = SIGUSR1;

// Answers requests until the parent closes the pipe or stays silent, and then resumes the replica. The process ends
// with status 0 if that has succeeded.
[[noreturn]] void keep_replica(os::Fd pipe, const Login& login, const std::string& label) noexcept;

}  // namespace ndb::compare
