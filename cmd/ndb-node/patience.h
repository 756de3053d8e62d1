// How long a starting node asks the management servers: --connect-retries and --connect-retry-delay.
#pragma once
#include "os/waiting.h"
#include "program.h"

namespace ndb::node_program {

class Patience {
 public:
  Patience(const admin::ConnectString& servers, const Options& options);
  // After an attempt that has failed. False: it was the last one.
  bool pause(const Failure& why);

 private:
  const Options& options_;
  const std::string whom_;
  os::Waiting waiting_;
  int attempts_ = 0;
};

}  // namespace ndb::node_program
