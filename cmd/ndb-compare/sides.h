// The two servers of a comparison, and values of which each has one.
#pragma once
#include <array>
#include <string_view>

#include "base/text.h"
#include "connector/quoting.h"
#include "connector/session.h"

namespace ndb::compare {

using namespace connector;  // the tool is written in its terms

enum Side : std::size_t { kSource, kTarget };
inline constexpr Side kSides[] = {kSource, kTarget};

inline Side other(Side side) { return side == kSource ? kTarget : kSource; }
inline std::string_view name_of(Side side) { return side == kSource ? "source" : "target"; }

template <class T>
using Both = std::array<T, 2>;  // by Side

// The servers work at the same time. After a Refusal, both sessions are ready for the next statement.
Both<Rows> ask_both(Both<Session>& sessions, std::string_view statement);

}  // namespace ndb::compare
