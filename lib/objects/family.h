// The kinds of objects that SQL servers share, as bits.
#pragma once
#include <cstdint>

namespace ndb::objects {

enum ObjectFamily : std::uint8_t {
  kViews = 1,
  kTriggers = 2,
  kRoutines = 4,
  kEvents = 8,
  kAccounts = 16,
  kAllFamilies = 31
};

}  // namespace ndb::objects
