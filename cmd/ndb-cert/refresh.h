// `ndb-cert refresh`: the holder's side of renewal (docs/decisions/0081-renewal.md).
#pragma once
#include "cli/options.h"

namespace ndb::cert {

std::unique_ptr<cli::Command> make_refresh();

}  // namespace ndb::cert
