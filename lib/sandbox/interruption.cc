#include "sandbox/interruption.h"

namespace ndb::sandbox {

Interruption::Interruption() {
  ::sigemptyset(&held_);
  for (const int number : {SIGINT, SIGTERM, SIGQUIT, SIGCHLD}) ::sigaddset(&held_, number);
  struct sigaction hang_up {};
  ::sigaction(SIGHUP, nullptr, &hang_up);
  if (hang_up.sa_handler != SIG_IGN) ::sigaddset(&held_, SIGHUP);  // nohup ignores it
  std::signal(SIGCHLD, SIG_DFL);                                   // if it is ignored, the kernel keeps no exit status
  ::sigprocmask(SIG_BLOCK, &held_, nullptr);
}

std::optional<Interruption::Signal> Interruption::await(Time at_most) {
  const timespec time{static_cast<time_t>(at_most / kSecond), static_cast<long>(at_most % kSecond)};
  siginfo_t info{};
  const int number = ::sigtimedwait(&held_, &info, &time);
  if (number <= 0 || number == SIGCHLD) return std::nullopt;
  if (first_ == 0) first_ = number;
  return Signal{number, info.si_code == SI_KERNEL && number != SIGHUP};
}

Failure Interruption::pause(Time at_most) {
  await(at_most);
  return first_ == 0 ? Failure{} : Failure{Error::cancelled, "interrupted"};
}

}  // namespace ndb::sandbox
