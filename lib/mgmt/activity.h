// Puts the answers of a survey together into one picture of the cluster. Pure.
#pragma once
#include "mgmt/surveys.h"

namespace ndb::mgmt {

view::Activity activity_of(const Answers& answers, const meta::Catalog& catalog, const MayRead& may_read);  // no load

}  // namespace ndb::mgmt
