// The client's side of the management protocol: requests as text, and answers read from a stream of bytes
// (docs/internals/PROTOCOL.md, section 1). request.h and reply.h are the server's side.
//
// Promises: bytes may be cut anywhere. Memory is bounded: an answer is at most as long as a frame.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/errors.h"

namespace ndb::text {

using Keys = std::vector<std::pair<std::string, std::string>>;

std::string write_request(std::string_view command, const Keys& keys, std::string_view bulk = {});

struct Answer {
  std::string header;  // empty when the first line is the result already
  std::map<std::string, std::string> values;
  std::string bulk;  // decoded when it was base64; of `dump events`, the events

  const std::string& value(const std::string& key) const;  // empty when absent
  bool ok() const { return value("result") == "Ok"; }
  // What `result` says: an error of the table and the server's words, or Error::internal and the words. Ok without one.
  Failure failure() const;
};

enum class GotAnswer : std::uint8_t { nothing, whole, malformed };
// Reads the answer at the beginning of `input` and removes it. Nothing: it is not complete, and `input` is unchanged.
GotAnswer read_answer(std::string* input, Answer* answer);

}  // namespace ndb::text
