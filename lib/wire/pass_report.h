// What a worker tells the management servers about its part of an alteration's pass (docs/internals/PROTOCOL.md).
#pragma once
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "env/limits.h"

namespace ndb::wire {

// Of some or all rows of a pass, so far.
struct PassResult {
  std::uint64_t rows = 0;
  Error obstacle = Error::ok;      // the cluster cannot read a row, or has no room for derived ones
  std::vector<Failure> misfits{};  // at most limits::kNamesShown, of limits::kOutcomeTextBytesMax each

  void add(const Failure& misfit);
  void add(const PassResult& other);
  // The job fails, and further rows would add nothing to the reason.
  bool decisive() const { return obstacle != Error::ok || misfits.size() >= limits::kNamesShown; }
  Failure failure() const;
};

struct PassReport {
  std::uint64_t job = 0;
  View view = 0;                // meta::Job::view
  std::uint64_t placement = 0;  // client::Placement::id()
  FragmentId fragment = 0;
  bool ended = false;
  PassResult result{};
};
void encode(Writer& w, const PassReport& p);
bool decode(Reader& r, PassReport* p);

}  // namespace ndb::wire
