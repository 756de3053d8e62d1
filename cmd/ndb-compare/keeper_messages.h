// What ndb-compare and the keeper of a replica send each other. Both are the same program, so nothing has a version.
#pragma once
#include "sides.h"

namespace ndb::compare {

struct KeeperRequest {
  std::string statement;
  std::vector<std::string> undo;  // replaces what the keeper runs at its end, unless it is empty
};

std::string encode_request(const KeeperRequest& request);
KeeperRequest decode_request(Bytes message);

std::string encode_answer(const Rows& rows);
std::string encode_answer(const Refusal& refusal);
std::string encode_answer(const Disconnected& loss);
Rows decode_answer(Bytes message);  // throws what was encoded instead of rows

}  // namespace ndb::compare
