// How a server without a certificate turns a user away (docs/decisions/0074-local-users.md), and how clients know it.
#pragma once
#include <string>
#include <string_view>

namespace ndb::wire {

// Each such refusal begins with these words. They are also the header of the answer in the text protocol.
inline constexpr std::string_view kAccessDenied = "access denied";

// Whether this sentence is such a refusal. Another attempt would get the same answer.
inline bool denies_access(std::string_view sentence) { return sentence.starts_with(kAccessDenied); }

// All that the user receives on a port that speaks frames, and on one that speaks the text protocol. Both carry
// Error::not_authorised.
std::string access_denied_frame(std::string_view sentence);
std::string access_denied_text(std::string_view sentence);

}  // namespace ndb::wire
