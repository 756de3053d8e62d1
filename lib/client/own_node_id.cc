#include "client/own_node_id.h"

#include "base/text.h"
#include "wire/access.h"

namespace ndb::client {

Failure blame_node_id(Failure failure, const meta::Catalog* catalog, NodeId own, const std::string& trouble) {
  const bool unreached = failure.error == Error::unreachable || failure.error == Error::node_failure;
  if (unreached && trouble.find(wire::kAccessDenied) != std::string::npos) return {failure.error, trouble};
  if (!unreached || own == 0 || catalog == nullptr) return failure;
  const meta::Node* node = catalog->node(own);
  const char* why = node == nullptr                     ? "is not in the configuration"
                    : node->type != meta::NodeType::api ? "belongs to a server"
                    : node->disabled                    ? "is in reserve"
                                                        : nullptr;
  if (why != nullptr)
    failure.text = fmt::format("the data nodes refuse this client, because its node id {} {}", own, why);
  return failure;
}

}  // namespace ndb::client
