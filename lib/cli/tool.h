// What every operator's tool has: a name, a format in which it prints, and its cluster (admin/client.h).
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "admin/client.h"
#include "cli/exit.h"
#include "cli/options.h"
#include "cli/output.h"
#include "view/job.h"

namespace ndb::cli {

using namespace admin;  // tools are written in its terms

// --dry-run and --if-version of everything that changes something.
struct ChangeOptions : admin::ChangeOptions {
  void declare(Options& o);
};

class Tool : public admin::Client {
 public:
  explicit Tool(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  std::string format_word = "table";  // option
  Format format() const { return find_format(format_word).value_or(Format::table); }
  bool json() const { return format() == Format::json; }

  // Each prints one sentence, in the format that was asked for; the answer is the exit status.
  int fail(const Failure& failure) const { return report_failure(name_, failure); }
  int refuse(std::string_view sentence, int status = kExitRefused) const {
    return report_refusal(name_, sentence, status);
  }
  // A failure of one step of several: the exit status is that of the whole.
  int fail(const Failure& failure, int status) const { return report_failure(name_, failure, status); }
  int usage(std::string_view sentence) const { return report_refusal(name_, sentence, kExitUsage); }
  void note(std::string_view sentence) const override;  // for people: on stderr, with the tool's name
  JobWatcher job_watcher() const override;              // shows progress
  void on_interrupt(const std::string& what_goes_on) const;

  // For verbs that a stock server cannot do.
  int refuse_stock(std::string_view verb) const { return fail(stock_failure(verb)); }

 private:
  std::string name_;
};

}  // namespace ndb::cli
