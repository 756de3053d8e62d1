// Collects what a command prints and how it fails, so that the caller can say it in other words.
#pragma once
#include <string>

#include "base/errors.h"

namespace ndb::cli {

// While one exists, print() and the reports of exit.h go into it. Notes still go to standard error.
struct Capture {
  Capture() : outer(active) { active = this; }
  ~Capture() { active = outer; }
  Capture(const Capture&) = delete;
  Capture& operator=(const Capture&) = delete;

  static inline Capture* active = nullptr;
  Capture* const outer;
  std::string printed;
  Error error = Error::ok;  // of the last failure, if it has a number
  std::string sentence;
};

}  // namespace ndb::cli
