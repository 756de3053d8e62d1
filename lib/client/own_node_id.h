// Data nodes turn away a client whose node id does not fit the configuration, which looks as if none of them answered.
// Such a client can still read the catalog, and is admitted as soon as the configuration has a place for it.
#pragma once
#include "base/errors.h"
#include "meta/catalog.h"

namespace ndb::client {

// `failure`, with a sentence about the node id if that is why no node could be reached. `catalog` may be null.
// If a node has refused the client's user instead, `trouble` (Context::trouble) says so, and becomes the sentence.
Failure blame_node_id(Failure failure, const meta::Catalog* catalog, NodeId own, const std::string& trouble = {});

}  // namespace ndb::client
