#include "admin/activity.h"

#include "view/json_records.h"

namespace ndb::admin {
namespace {

Result<std::string> ask_for_survey(Client& tool, const std::string& command, const Client::Keys& keys) {
  auto reply = tool.ask(command, keys);
  if (reply) return std::move(reply->bulk);
  if (!Client::unknown_command(reply.failure())) return reply.failure();
  return Failure{Error::not_supported, "this management server is NDB's own"};
}

}  // namespace

Result<std::string> read_activity_json(Client& tool, bool brief) {
  return ask_for_survey(tool, "ndb activity", {{"brief", brief ? "1" : "0"}});
}

Result<view::Activity> read_activity(Client& tool, bool brief) {
  const auto json = read_activity_json(tool, brief);
  return json ? view::parse_activity(*json) : json.failure();
}

Result<view::Usage> read_usage(Client& tool) {
  const auto json = ask_for_survey(tool, "ndb usage", {});
  return json ? view::parse_record<view::Usage>(*json) : json.failure();
}

Failure add_activity(Client& tool, ClusterStatus* status) {
  if (!status->has_jobs() || status->generation == 0) return {};
  auto activity = read_activity(tool, true);
  if (activity) status->activity = std::move(*activity);
  return activity.failure();
}

}  // namespace ndb::admin
