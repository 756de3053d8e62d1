#include "cli/tool.h"

#include <algorithm>
#include <memory>

#include "cli/progress.h"
#include "view/figures.h"
#include "cli/signals.h"

namespace ndb::cli {

void ChangeOptions::declare(Options& o) {
  o.flag("--dry-run", &dry_run, "check and report what would happen; change nothing");
  o.number("--if-version", &if_version, "refuse (exit 6) when the cluster has changed since this version", "VERSION");
}

void Tool::note(std::string_view sentence) const { print_note(name_, sentence); }
void Tool::on_interrupt(const std::string& what_goes_on) const { cli::on_interrupt(name_, what_goes_on); }

Tool::JobWatcher Tool::job_watcher() const {
  return [progress = std::shared_ptr<Progress>()](const view::Job& job) mutable {
    if (!progress) progress = std::make_shared<Progress>(job.what(), "rows");
    progress->show(view::job_progress_line(job));
  };
}

}  // namespace ndb::cli
