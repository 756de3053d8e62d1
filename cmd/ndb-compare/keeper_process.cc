#include "keeper_process.h"

#include <fcntl.h>
#include <unistd.h>

#include <thread>

#include "cli/exit.h"
#include "keeper_messages.h"
#include "message_pipe.h"
#include "program.h"

namespace ndb::compare {

namespace {

constexpr std::chrono::seconds kResumePause{1};

// A session that remembers how to undo what it has done to the replica.
class UndoingSession {
 public:
  UndoingSession(const Login& login, const std::string& label) : login_(login), label_(label) {}

  std::string answer(const KeeperRequest& request) {
    // A statement that fails may still have had its effect.
    const std::vector<std::string> earlier_undo = undo_;
    if (!request.undo.empty()) undo_ = request.undo;
    try {
      return encode_answer(session().rows(request.statement));
    } catch (const Refusal& refusal) {
      if (refusal.is_about_rights()) undo_ = earlier_undo;
      return encode_answer(refusal);
    } catch (const Disconnected& loss) {
      return encode_answer(loss);
    }
  }

  bool undo() {
    const auto deadline = std::chrono::steady_clock::now() + kResumeTried;
    while (true) {
      try {
        for (const std::string& statement : undo_) session().run(statement);
        session_.reset();
        return true;
      } catch (const std::runtime_error& error) {
        if (std::chrono::steady_clock::now() > deadline) {
          cli::print_note(kTool, printable(fmt::format("the replica is not resumed ({}); run: {}", error.what(),
                                                       fmt::join(undo_, "; "))));
          return false;
        }
      }
      session_.reset();
      std::this_thread::sleep_for(kResumePause);
    }
  }

 private:
  Session& session() { return session_ ? *session_ : session_.emplace(login_, label_); }

  const Login& login_;
  const std::string& label_;
  std::optional<Session> session_;
  std::vector<std::string> undo_;
};

// Leaves the parent's terminal, signals, output and connections. With those open, its snapshots would outlive it.
os::Fd detach(os::Fd pipe) {
  constexpr int kPipe = STDERR_FILENO + 1;
  ::setsid();
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE}) std::signal(number, SIG_IGN);
  ::dup2(pipe.release(), kPipe);
  ::closefrom(kPipe + 1);
  const os::Fd nowhere(::open("/dev/null", O_WRONLY));
  ::dup2(nowhere.get(), STDOUT_FILENO);
  std::signal(kReleaseOutputSignal, [](int) { ::dup2(STDOUT_FILENO, STDERR_FILENO); });
  return os::Fd(kPipe);
}

void answer_requests(MessagePipe parent, UndoingSession& replica) {
  while (parent.await(kParentSilenceMax)) {
    const std::optional<std::string> request = parent.receive();
    if (!request) return;
    if (!parent.send(replica.answer(decode_request(*request)))) return;
  }
}

}  // namespace

void keep_replica(os::Fd pipe, const Login& login, const std::string& label) noexcept {
  UndoingSession replica(login, label);
  try {
    answer_requests(MessagePipe(detach(std::move(pipe))), replica);
  } catch (const std::exception& error) {
    cli::print_note(kTool, error.what());
  }
  ::_exit(replica.undo() ? EXIT_SUCCESS : EXIT_FAILURE);  // the parent's objects must not be destroyed here
}

}  // namespace ndb::compare
