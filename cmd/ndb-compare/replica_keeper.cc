#include "replica_keeper.h"

#include <sys/wait.h>
#include <unistd.h>

#include <system_error>
#include <thread>

#include "cli/exit.h"
#include "keeper_messages.h"
#include "keeper_process.h"
#include "program.h"

namespace ndb::compare {

namespace {

constexpr std::chrono::seconds kAnswerGrace{10};
constexpr std::chrono::milliseconds kEndPoll{5};

std::runtime_error keeper_has_left() {
  return std::runtime_error(
      fmt::format("the replica was paused for {} s in vain, and goes on", kParentSilenceMax.count()));
}

}  // namespace

ReplicaKeeper::ReplicaKeeper(const Login& login, const std::string& label, std::chrono::seconds timeout)
    : patience_(timeout + kAnswerGrace) {
  auto [own_end, keepers_end] = MessagePipe::make_ends();
  std::signal(SIGCHLD, SIG_DFL);  // if the caller has left it ignored, the keeper's status would be lost
  process_ = ::fork();
  if (process_ < 0) throw std::system_error(errno, std::generic_category(), "cannot start a process");
  if (process_ == 0) keep_replica(std::move(keepers_end), login, label);
  pipe_ = MessagePipe(std::move(own_end));
}

ReplicaKeeper::~ReplicaKeeper() {
  if (process_ != 0) end_process(kAnswerGrace);
}

Rows ReplicaKeeper::rows(const std::string& statement, std::vector<std::string> undo) {
  if (!pipe_.send(encode_request({statement, std::move(undo)}))) throw keeper_has_left();
  // Nothing interrupts a STOP SLAVE that waits for a blocked replica.
  if (!pipe_.await(patience_))
    throw std::runtime_error(fmt::format("after {} s, the replica has not finished {}", patience_.count(), statement));
  const std::optional<std::string> answer = pipe_.receive();
  if (!answer) throw keeper_has_left();
  return decode_answer(*answer);
}

void ReplicaKeeper::resume() {
  if (!end_process(kResumeTried + kAnswerGrace)) throw std::runtime_error("the comparison has ended");
}

// Returns whether it has resumed the replica in time.
bool ReplicaKeeper::end_process(std::chrono::seconds patience) {
  const pid_t process = std::exchange(process_, 0);
  pipe_.close();
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (std::chrono::steady_clock::now() < deadline) {
    int status = 0;
    if (::waitpid(process, &status, WNOHANG) == process) return status == 0;
    std::this_thread::sleep_for(kEndPoll);
  }
  ::kill(process, kReleaseOutputSignal);
  cli::print_note(kTool, "the replica is still busy; process " + std::to_string(process) + " will resume it");
  return false;
}

}  // namespace ndb::compare
