// The certificates that a management server knows of, and those among them that need an operator.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "text/json.h"
#include "view/json_value.h"

namespace ndb::view {

struct Certificates {
  struct Item {
    std::string name;
    std::int64_t seconds_left = 0;
    std::int64_t lifetime_s = 0;  // 0: not known
    bool is_authority = false;
  };
  std::vector<Item> items;
  NodeId renewer = 0;     // a management server that can renew certificates; 0: none
  std::string trouble{};  // why one that has the authority's key cannot
};

// These are members of the object of `ndb status`.
void write_certificates(text::Json& json, const Certificates& certificates);
Certificates read_certificates(const JsonValue& status);

inline constexpr std::int64_t kAuthorityNoticeDays = 60;

// A certificate is due for renewal when it has no more than this left.
std::int64_t renewal_period_s(std::int64_t lifetime_s);

struct Expiry {
  std::string name, sentence, advice;
  bool is_critical = false;  // a server can make no new connection
};
// While a server can renew certificates, only those that have let half of their renewal period pass.
std::vector<Expiry> expiries_of(const Certificates& certificates);

}  // namespace ndb::view
