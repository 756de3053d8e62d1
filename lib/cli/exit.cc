#include "cli/exit.h"

#include <cstdio>

#include "base/text.h"
#include "cli/capture.h"
#include "cli/output.h"
#include "cli/wait_notes.h"
#include "os/standard_streams.h"
#include "text/json.h"

namespace ndb::cli {

int exit_status(Error error) noexcept {
  const ErrorInfo& info = error_info(error);
  return info.error == error ? info.exit_status : kExitRefused;
}

std::string_view advice(Error error) noexcept {
  switch (error) {
    case Error::unreachable:
      return "start ndb-mgmd, or name its host with --connectstring or NDB_CONNECTSTRING";
    case Error::version_moved:
      return "check 'ndb-mgm show' before you repeat it";
    case Error::generation_moved:
      return "check 'ndb-config history' before you repeat it";
    case Error::not_leader:
      return "start the missing management servers, then try again";
    case Error::would_lose_group:
      return "start its other members first";
    case Error::past_commit_point:
      return "wait for it with 'ndb-reorg wait'";
    case Error::not_enough_memory:
      return "raise DataMemory, or move fewer tables";
    case Error::no_such_generation:
      return "'ndb-config history' lists them";
    default:
      return {};
  }
}

namespace {

bool g_json = false;

// Without a line end or a full stop, and with what to do about it.
std::string whole_sentence(const Failure& failure) {
  std::string sentence = failure.sentence();
  while (!sentence.empty() && (sentence.back() == '\n' || sentence.back() == '.')) sentence.pop_back();
  for (char& c : sentence) c = c == '\n' ? ' ' : c;
  if (const std::string_view a = advice(failure.error); !a.empty()) sentence.append("; ").append(a);
  return sentence;
}

// Whether a status says that the same command may succeed later.
bool may_be_repeated(int status) {
  return status == kExitUnknown || status == kExitUnreachable || status == kExitStillRunning ||
         status == kExitInterrupted;
}

void add_error(text::Json& j, Error number, std::string_view sentence, int status) {
  j.name("error").object().name("number");
  if (number == Error::ok || number == Error::internal)
    j.null();
  else
    j.value(static_cast<unsigned>(number));
  j.member("sentence", sentence).member("retry", may_be_repeated(status) || is_temporary(number)).end_object();
}

}  // namespace

std::string error_json(Error number, std::string_view sentence, int status) {
  text::Json j;
  j.object().member("format_version", 1);
  add_error(j, number, sentence, status);
  return j.end_object().text();
}

void add_error(text::Json& object, const Failure& failure) {
  add_error(object, failure.error, whole_sentence(failure), exit_status(failure.error));
}

void begin_output(int argc, char** argv) {
  os::hold_standard_streams();
  begin_wait_notes(argc, argv);
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    const std::string_view next = i + 1 < argc ? argv[i + 1] : "";
    g_json |= word == "--format=json" || (word == "--format" && next == "json");
  }
}

bool failures_are_json() noexcept { return g_json; }

std::string numbered(const Failure& failure) {
  if (failure.error == Error::internal) return failure.sentence();
  return fmt::format("error {}: {}", static_cast<unsigned>(failure.error), failure.sentence());
}

std::string error_line(std::string_view tool, const Failure& failure) {
  return std::string(tool) + ": " + numbered({failure.error, whole_sentence(failure)});
}

int report_failure(std::string_view tool, const Failure& failure) {
  const int status = exit_status(failure.error);
  if (g_json || Capture::active != nullptr) return report_refusal(tool, whole_sentence(failure), status, failure.error);
  std::fflush(stdout);
  std::fprintf(stderr, "%s\n", error_line(tool, failure).c_str());
  return status;
}

int report_failure(std::string_view tool, const Failure& failure, int status) {
  return report_refusal(tool, failures_are_json() ? failure.sentence() : numbered(failure), status, failure.error);
}

int report_refusal(std::string_view tool, std::string_view sentence, int status, Error number) {
  if (Capture::active != nullptr) {
    Capture::active->error = number;
    Capture::active->sentence = sentence;
  } else if (g_json) {
    print_line(error_json(number, sentence, status));
  } else {
    print_note(tool, sentence);
  }
  return status;
}

void print_note(std::string_view tool, std::string_view sentence) {
  std::fflush(stdout);
  std::fprintf(stderr, "%.*s: %.*s\n", static_cast<int>(tool.size()), tool.data(), static_cast<int>(sentence.size()),
               sentence.data());
}

bool output_failed() noexcept { return std::fflush(stdout) != 0 || std::ferror(stdout) != 0; }

int end_output(std::string_view tool, int status) {
  if (!output_failed()) return status;
  print_note(tool, "cannot write to standard output");
  return status == kExitDone ? kExitRefused : status;
}

}  // namespace ndb::cli
