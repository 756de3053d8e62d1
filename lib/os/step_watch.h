// Times the steps of one thread and remembers the longest of the last minute or two, which the machine reports
// (env::Outbox::longest_step). A step longer than limits::kStepMax is logged, at most one every ten seconds, or at once
// if it has used that much processor time; of those, ten every ten seconds, and any that is the busiest so far.
//
// A step has two times: elapsed time, and processor time, measured to a millisecond. A difference means that the thread
// waited for a disk, or that others had the processor.
#pragma once
#include <cstdint>

#include "env/machine.h"

namespace ndb::os {

// Keeps the allocator from saving up work for one long step. For a server's start.
void tune_allocator();

class StepWatch {
 public:
  // Around each step, with the time; end() is called after it.
  void begin(Time now) noexcept;
  // True: *text is worth a line in the log.
  bool end(Time now, work::StepTime* longest, std::string* text);
  void count_round() noexcept { use_.rounds++; }
  const env::ThreadUse& use() const noexcept { return use_; }

 private:
  static Time processor_time() noexcept;
  std::uint64_t page_faults() noexcept;  // renews use_
  void turn_minutes(Time now);
  bool at_once(Time now, Time processor);

  env::ThreadUse use_;
  Time began_ = 0;
  std::uint64_t work_before_ = 0;
  Time processor_ = 0;        // when last looked at
  std::uint64_t faults_ = 0;  // likewise
  Time looked_ = 0;           // when that was
  Time busy_ = 0;             // since then, at most
  work::StepTime minute_;     // the longest step of the present minute
  work::StepTime before_;     // and of the one before
  Time minute_began_ = 0;
  Time busiest_ = 0;      // the most processor time of any step so far
  Time burst_began_ = 0;  // of lines that were logged at once
  int burst_lines_ = 0;
  Time logged_ = 0;
  work::StepTime to_log_;  // the longest since the last line
};

}  // namespace ndb::os
