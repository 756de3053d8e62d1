// The rules of earlier releases that no feature level selects (meta/entry.h). They never change.
#pragma once
#include <optional>

#include "meta/apply/apply_rules.h"
#include "meta/entry.h"

namespace ndb::meta::rules {

// Empty: that release did what the rules of the feature level do, and nothing was changed.
std::optional<CommandResult> run_earlier(Change& change, Rules rules, const CommandBody& body);

}  // namespace ndb::meta::rules
