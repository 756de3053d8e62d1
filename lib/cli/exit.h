// How a program ends: the exit status (the table of ndb(7)) and one sentence. It goes to standard error, or with
// --format=json to standard output, where it is an object:
//
//   {"format_version":1,"error":{"number":5030,"sentence":"no contact with node 2","retry":true}}
//
// `number` is null when the table of errors has none, as for a wrong command line. `retry`: the same command may
// succeed later.
#pragma once
#include <string>
#include <string_view>

#include "base/errors.h"

namespace ndb::text {
class Json;
}

namespace ndb::cli {

enum ExitStatus : int {
  kExitDone = 0,     // or nothing to do
  kExitRefused = 1,  // refused or failed, nothing changed
  kExitUsage = 2,
  kExitDegraded = 3,      // done, but the cluster is degraded
  kExitUnknown = 4,       // outcome unknown, safe to repeat
  kExitUnreachable = 5,   // cluster not reachable
  kExitMoved = 6,         // version or generation moved on
  kExitStillRunning = 7,  // --timeout ended first
  kExitInterrupted = 130,
};

// By the table of errors; 1 for numbers that it does not have (a stock server's).
int exit_status(Error error) noexcept;
// What to do about it, for errors whose sentence comes without; may be empty.
std::string_view advice(Error error) noexcept;
// "error <number>: <sentence>"
std::string numbered(const Failure& failure);
// "<tool>: error <number>: <sentence>; <advice>" without a number for errors that no number of NDB or ours names
// (usage). One line, no line end.
std::string error_line(std::string_view tool, const Failure& failure);
// The object, without a line end. Error::ok: no number.
std::string error_json(Error number, std::string_view sentence, int status);
// Its member "error" alone, for an object that also says what was done before the failure.
void add_error(text::Json& object, const Failure& failure);

// Every program's main() begins with this: it protects the standard streams, and determines the format of failures.
void begin_output(int argc, char** argv);
bool failures_are_json() noexcept;

// Prints error_line() or its object; the answer is the exit status.
int report_failure(std::string_view tool, const Failure& failure);
// The same for a failed step of a larger command, with that command's status and a sentence that says what to do.
int report_failure(std::string_view tool, const Failure& failure, int status);
// Prints "<tool>: <sentence>" or its object; the answer is `status`. `number`: for the object alone.
int report_refusal(std::string_view tool, std::string_view sentence, int status = kExitRefused,
                   Error number = Error::ok);
// "<tool>: <sentence>" on standard error, whatever the format: for notes that are not failures.
void print_note(std::string_view tool, std::string_view sentence);
// For the end of main(): the status, or kExitRefused and a sentence instead of kExitDone when something that was
// printed on stdout has not arrived (a full disk, a closed descriptor).
int end_output(std::string_view tool, int status);
// Something that was printed on stdout is lost.
bool output_failed() noexcept;

}  // namespace ndb::cli
