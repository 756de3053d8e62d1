// What drives a ClientMachine for the blocking API: os::Loop for real (admin/connect.h), anything else in tests.
#pragma once
#include <functional>
#include <memory>

#include "base/ids.h"
#include "client/types.h"
#include "env/machine.h"

namespace ndb::client {

class Host {
 public:
  virtual ~Host() = default;
  virtual Time now() = 0;  // thread-safe
  // Runs one round of the event loop: waits for at most `most`, delivers events to the machine, carries out its
  // effects. Called by one thread at a time, not always the same.
  virtual void pump(Time most) = 0;
  // Steps the machine with an empty event and carries out its effects. Never while a pump() runs.
  virtual void kick() = 0;
  // Runs f and then kick() inside the present pump(), or in the next one. Thread-safe; wakes a waiting pump().
  virtual void post(std::function<void()> f) = 0;
  // Between two pump()s of one wait, so that a tool can say what it waits for. `unanswered`: the age of the request
  // that is awaited; 0 for a wait with a deadline, such as a pause.
  virtual void still_waits(Time /*unanswered*/) {}
  // Whether another process made it, and this one has only the copy that fork() gave it.
  virtual bool inherited() const { return false; }
};

}  // namespace ndb::client
