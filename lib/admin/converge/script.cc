#include "admin/converge/script.h"

#include <cctype>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::admin::converge {

namespace {

constexpr std::uint64_t kRestartTimeout_s = 3600;  // a rolling restart without one could wait for fast commits for ever

bool consists_of_letters_and(std::string_view others, std::string_view text) {
  const auto is_plain = [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.find(c) != others.npos;
  };
  return !text.empty() && std::ranges::all_of(text, is_plain);
}

std::string with_each_replaced(std::string text, std::string_view mark, std::string_view value) {
  for (std::size_t at = text.find(mark); at != text.npos; at = text.find(mark, at + value.size()))
    text.replace(at, mark.size(), value);
  return text;
}

class CommandList {
 public:
  CommandList(const Step& step, const State& state, const Manner& manner)
      : step_(step),
        status_(state.status),
        unlisted_(state.unlisted),
        is_moving_(state.moves.contains(state.status.job)),
        manner_(manner),
        timeout_(fmt::format("--timeout={}", manner.timeout_s)) {}

  Result<std::vector<Invocation>> make() {
    const std::string nodes = view::join_ids(step_.nodes), groups = view::join_ids(step_.groups);
    switch (step_.action) {
      case Action::configure:
        apply();
        restart(step_.nodes, false);
        break;
      case Action::withdraw:
        all_.push_back({{"ndb-config", "set", "--live", step_.parameter + "="}});
        break;
      case Action::start:
        start();
        break;
      case Action::restart:
        restart(nodes_if([&](NodeId id) { return !unlisted_.contains(id); }), true);
        restart(nodes_if([&](NodeId id) { return unlisted_.contains(id); }), false);
        break;
      case Action::add:
        change({"ndb-nodegroup", "add", groups, "--node=" + nodes, "--wait", timeout_});
        if (step_.replaces != 0) append(fmt::format("--replacing={}", step_.replaces));
        if (step_.replaces_running) append("--even-if-running");
        break;
      case Action::create:
        change({"ndb-nodegroup", "create", "--nodes=" + nodes});
        if (step_.groups.front() != lowest_free_group(status_)) append("--lowest-id=" + groups);
        break;
      case Action::release:
      case Action::remove:
        change({"ndb-nodegroup", "remove", groups, "--node=" + nodes, "--wait", timeout_});
        break;
      case Action::drain:
        change({"ndb-reorg", "start", "--all", "--drain=" + groups, "--wait", timeout_});
        append_pace();
        for (const GroupId group : step_.groups)
          change({"ndb-nodegroup", "drop", std::to_string(group), "--wait", timeout_});
        break;
      case Action::spread:
        change({"ndb-reorg", "start", "--all", "--wait", timeout_});
        append_pace();
        break;
      case Action::retire:
        stop();
        apply();
        break;
      case Action::wait:
        if (is_moving_ && !manner_.pace.empty()) {
          address_job("set", status_.job);
          append_pace();
        }
        await_job(status_.job);
        break;
      case Action::cancel:
        address_job("cancel", step_.job);
        await_job(step_.job);
        break;
    }
    if (failure_) return failure_;
    return std::move(all_);
  }

 private:
  // These tools wait for ever by default.
  void change(std::vector<std::string> words) {
    std::erase(words, "--timeout=0");
    all_.push_back({.words = std::move(words), .takes_version = all_.empty() && !status_.stock});
  }
  void append(std::string word) { all_.back().words.push_back(std::move(word)); }
  void append_pace() {
    for (const std::string& word : manner_.pace) append(word);
  }

  // The job may have ended meanwhile, or be past its commit point.
  void address_job(const char* verb, std::uint64_t job) {
    all_.push_back({.words = {"ndb-reorg", verb, fmt::format("--job={}", job)}, .may_fail = true});
  }
  void await_job(std::uint64_t job) {
    address_job("wait", job);
    append(timeout_);
  }

  void apply() {
    all_.push_back({{"ndb-config", "apply", "-", "--accept-warnings",
                     fmt::format("--if-generation={}", status_.generation), "--message=" + manner_.message},
                    step_.text});
  }

  template <class Chosen>
  std::vector<NodeId> nodes_if(Chosen is_chosen) const {
    std::vector<NodeId> nodes;
    std::ranges::copy_if(step_.nodes, std::back_inserter(nodes), is_chosen);
    return nodes;
  }

  void restart(const std::vector<NodeId>& nodes, bool if_pending) {
    if (nodes.empty()) return;
    const std::uint64_t seconds = manner_.timeout_s == 0 ? kRestartTimeout_s : manner_.timeout_s;
    change({"ndb-mgm", "rolling-restart", "--nodes=" + view::join_ids(nodes), fmt::format("--timeout={}", seconds)});
    if (if_pending) append("--pending");
  }

  // No quoting is right for every place in a hook, and ssh passes its words to a second shell.
  void call(const std::string& hook, const NodeStatus& n, bool may_fail) {
    if (hook.empty() || !n.data()) return;
    const bool is_plain = consists_of_letters_and("._:%-", n.host) && !n.host.starts_with('-');
    if (!is_plain && hook.find("{host}") != hook.npos)
      failure_ = {Error::illegal_change, fmt::format("the host name of node {} is not safe in a shell command", n.id)};
    const std::string command =
        with_each_replaced(with_each_replaced(hook, "{id}", std::to_string(n.id)), "{host}", n.host);
    all_.push_back({.words = {"sh", "-c", command}, .may_fail = may_fail, .is_hook = true});
    std::vector<std::string>& words = all_.back().words;
    if (manner_.timeout_s != 0)
      words.insert(words.begin(), {"timeout", "--foreground", std::to_string(manner_.timeout_s)});
  }

  void start() {
    std::vector<std::string> wait{"ndb-mgm", "wait"};
    for (const NodeId id : step_.nodes) {
      const NodeStatus& n = *status_.node(id);
      if (n.state == "not_started") change({"ndb-mgm", "start", std::to_string(id)});
      if (!n.linked() && !n.restarting) call(manner_.start_hook, n, false);
      wait.push_back(std::to_string(id));
    }
    wait.push_back(timeout_);
    all_.push_back({std::move(wait)});
    if (status_.stock || status_.job != 0) return;
    // A node that finds the files of an earlier life starts with their workers and redo log.
    restart(nodes_if([&](NodeId id) { return status_.node(id)->data() && !status_.node(id)->group; }), true);
    all_.back().may_fail = all_.back().words.back() == "--pending";  // a job may have begun meanwhile
  }

  void stop() {
    for (const NodeId id : step_.nodes) {
      const NodeStatus& n = *status_.node(id);
      if (n.linked()) {
        all_.push_back({{"ndb-mgm", "stop", std::to_string(id), "--wait", timeout_}});
        if (n.state == "joining") append("--abort");
      }
      call(manner_.stop_hook, n, !n.linked());  // its host may be gone
    }
  }

  const Step& step_;
  const ClusterStatus& status_;
  const std::set<NodeId>& unlisted_;
  const bool is_moving_;
  const Manner& manner_;
  const std::string timeout_;
  std::vector<Invocation> all_;
  Failure failure_;
};

}  // namespace

Result<std::vector<Invocation>> commands_of(const Step& step, const State& state, const Manner& manner) {
  return CommandList(step, state, manner).make();
}

// Not shell_word(), which is for bash and for messages: a script is read by any sh.
std::string shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) {
    if (!line.empty()) line += ' ';
    line += consists_of_letters_and("-_=,./:", word) ? word : "'" + with_each_replaced(word, "'", "'\\''") + "'";
  }
  return line;
}

std::string shell_text(const Invocation& command) {
  std::string text = shell_line(command.words);
  if (command.input.empty()) {
    if (command.is_hook) text += " </dev/null";  // ssh would read the rest of a script in a pipe
    return text + (command.may_fail ? " || true\n" : "\n");
  }
  std::string end = "END";
  for (int number = 1; command.input.find(end) != std::string::npos; number++) end = fmt::format("END{}", number);
  return fmt::format("{0} >/dev/null <<'{1}'\n{2}{3}{1}\n", text, end, command.input,
                     command.input.ends_with('\n') ? "" : "\n");
}

std::string shell_comment(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' '; }, ' ');
  return "# " + text + "\n";
}

}  // namespace ndb::admin::converge
