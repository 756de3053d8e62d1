// A live view of the cluster. Plain codes of ANSI terminals on the alternate screen, which is left on every way out.
#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "admin/activity.h"
#include "admin/job.h"
#include "admin/status.h"
#include "cli/tool.h"
#include "commands.h"
#include "os/files.h"
#include "view/figures.h"
#include "view/top.h"

namespace ndb::cli {
namespace {

constexpr std::size_t kHistory = 60;

termios g_before;  // of the terminal; read by the handler

void leave_screen() {
  constexpr char kLeave[] = "\x1b[?25h\x1b[?1049l";
  if (::write(STDOUT_FILENO, kLeave, sizeof kLeave - 1) > 0) ::tcsetattr(STDIN_FILENO, TCSANOW, &g_before);
}
void ended_by_signal(int) {
  leave_screen();
  ::_exit(kExitDone);
}
void resized(int) {}  // it interrupts the waiting

// Columns and lines; those of the classic terminal if standard output is something else.
std::pair<std::size_t, std::size_t> screen_size() {
  winsize size{};
  ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
  return {size.ws_col != 0 ? size.ws_col : 80, size.ws_row != 0 ? size.ws_row : 24};
}

// The terminal's alternate screen without a cursor; keys come at once and are not shown.
class Screen {
 public:
  Screen() {
    ::tcgetattr(STDIN_FILENO, &g_before);
    termios quiet = g_before;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    quiet.c_lflag |= NOFLSH;  // Ctrl-C would discard pending output, in the middle of a character or a code
    ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) handle(signal, ended_by_signal);
    handle(SIGWINCH, resized);
    ::signal(SIGTSTP, SIG_IGN);  // there is nothing to come back to
    print("\x1b[?1049h\x1b[?25l");
  }
  ~Screen() { leave_screen(); }
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  void show(const view::TopView& view) const {
    const auto [width, height] = screen_size();
    std::string out = "\x1b[H";
    const auto lines = view::top_lines(view, width, height, ::getenv("NO_COLOR") == nullptr);
    for (std::size_t i = 0; i < lines.size(); i++) out += (i == 0 ? "" : "\r\n") + lines[i] + "\x1b[K";
    print(out + "\x1b[J");
    std::fflush(stdout);
  }

 private:
  static void handle(int signal, void (*handler)(int)) {
    struct sigaction action {};
    action.sa_handler = handler;
    ::sigaction(signal, &action, nullptr);
  }
};

struct Top final : Command {
  bool once = false;
  std::uint64_t every_s = 1;

  void declare(Options& o) override {
    o.flag("--once", &once, "print one picture and exit");
    o.number("--every", &every_s, "seconds between two pictures (1)", "SECONDS");
  }

  int run(Tool& tool) override {
    view::TopView view;
    if (Failure f = look(tool, &view)) return tool.fail(f);
    if (view.status.stock) return tool.refuse_stock("top");
    if (tool.json()) {
      print_line(with_changed(view.status.json, false));
      return kExitDone;
    }
    if (once || ::isatty(STDOUT_FILENO) == 0 || ::isatty(STDIN_FILENO) == 0) {
      for (const std::string& line : view::top_lines(view, screen_size().first, 0, false)) print_line(line);
      return kExitDone;
    }
    const Screen screen;
    Time next = os::monotonic_now();
    while (true) {
      screen.show(view);
      next = std::max(next + static_cast<Time>(std::max<std::uint64_t>(every_s, 1)) * kSecond, os::monotonic_now());
      if (!wait_until(next, screen, view)) return kExitDone;
      const Failure f = look(tool, &view);
      view.trouble = f ? f.sentence() : "";
    }
  }

 private:
  // False: the user wants to leave.
  static bool wait_until(Time t, const Screen& screen, const view::TopView& view) {
    for (Time now = os::monotonic_now(); now < t; now = os::monotonic_now()) {
      pollfd keys{STDIN_FILENO, POLLIN, 0};
      const int n = ::poll(&keys, 1, static_cast<int>((t - now) / kMillisecond) + 1);
      if (n < 0 && errno == EINTR) screen.show(view);
      char key = 0;
      if (n > 0 && (::read(STDIN_FILENO, &key, 1) <= 0 || key == 'q' || key == 'Q')) return false;
    }
    return true;
  }

  static Failure look(Tool& tool, view::TopView* view) {
    auto status = read_status(tool);
    if (!status) return status.failure();
    view->jobs.clear();
    if (status->has_jobs()) {
      auto jobs = read_jobs(tool);
      if (!jobs) return jobs.failure();
      view->jobs = std::move(*jobs);
    }
    if (Failure f = add_activity(tool, &*status)) return f;
    view->status = std::move(*status);
    const view::ClusterTotals totals = view::cluster_totals(view->status);
    remember(&view->reads, totals.reads_per_s);
    remember(&view->writes, totals.writes_per_s);
    return {};
  }
  static void remember(std::vector<std::uint64_t>* values, std::uint64_t v) {
    values->push_back(v);
    if (values->size() > kHistory) values->erase(values->begin());
  }
};

}  // namespace

std::unique_ptr<Command> make_top() { return make_command<Top>(); }
}  // namespace ndb::cli
