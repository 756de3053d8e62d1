// Changes the binary configuration of an NDB or RonDB server. Only what differs is touched, so that the values which
// that server has derived, and parameters that are unknown here, stay as they are.
#pragma once
#include "base/bytes.h"
#include "base/errors.h"
#include "config/diff.h"

namespace ndb::config {

// The changes that a server of this version (major << 16 | minor << 8 | build) cannot take.
std::vector<Problem> check_stock_change(const std::vector<Change>& changes, std::uint64_t version);
// `served`: version 2, and accepted by decode_config(). It keeps its generation, which the server compares.
std::string patch_config(Bytes served, const Config& next);

// RonDB's NodeActive. Nothing: the server has no such parameter, or no such node.
std::optional<bool> is_active(Bytes served, NodeId node);
std::string with_active(Bytes served, NodeId node, bool active);

}  // namespace ndb::config
