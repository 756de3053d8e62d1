#include "log_gate.h"

namespace ndb::mariadb {

LogGate& log_gate() {
  static LogGate instance;
  return instance;
}

LogGate::Freeze::Freeze() { log_gate().with(std::mem_fn(&binlog::Gate::freeze)); }
LogGate::Freeze::~Freeze() { log_gate().with(std::mem_fn(&binlog::Gate::thaw)); }

bool LogGate::await(const Condition& condition, Time patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::nanoseconds(patience), [&] { return is_closed() || condition(gate_); });
  return condition(gate_);
}

bool LogGate::rest(Time time) {
  return !await([this](const binlog::Gate&) { return is_closed(); }, time);
}

void LogGate::set_closed(bool is_closed) {
  with([&](binlog::Gate&) { is_closed_ = is_closed; });
}

}  // namespace ndb::mariadb
