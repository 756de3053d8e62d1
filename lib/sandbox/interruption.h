// Ctrl-C, SIGTERM and a hang-up, held back until the sandbox has ended the processes that it started.
#pragma once
#include <csignal>
#include <optional>

#include "base/errors.h"
#include "base/ids.h"

namespace ndb::sandbox {

class Interruption {
 public:
  Interruption();  // blocks the signals for the rest of the process

  struct Signal {
    int number = 0;
    bool from_terminal = false;  // then the whole process group has got it
  };
  // Returns when such a signal arrives, a child ends, or the time is over.
  std::optional<Signal> await(Time at_most);
  // The same as a failure, from the first signal on.
  Failure pause(Time at_most);
  int signal() const { return first_; }  // 0 = none has arrived

 private:
  sigset_t held_{};
  int first_ = 0;
};

}  // namespace ndb::sandbox
