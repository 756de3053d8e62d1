// Runs one command of a step.
#pragma once
#include <functional>

#include "admin/converge/script.h"

namespace ndb::cli {

// Its exit status, as a shell reports it. The command prints to standard error, and ends when this process does, so
// that an interrupted run leaves nothing behind that could work against the next one.
// It is also ended when `is_in_vain` says so, which is asked every few seconds.
Result<int> run_invocation(const admin::converge::Invocation& command, const std::function<bool()>& is_in_vain);

}  // namespace ndb::cli
