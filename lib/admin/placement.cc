#include "admin/placement.h"

#include "view/json_records.h"
#include "view/placement.h"

namespace ndb::admin {

void add_imbalances(Client& tool, view::ClusterStatus* status) {
  if (!status->has_jobs() || status->job != 0 || view::fuller_groups(*status).empty()) return;
  const auto reply = tool.ask("ndb map", {{"plan", "1"}, {"drain", view::drained_groups(*status)}});
  if (!reply) return;
  if (const auto forecast = view::parse_record<view::Forecast>(reply->bulk))
    status->imbalances = view::imbalances_of(*status, *forecast);
}

}  // namespace ndb::admin
