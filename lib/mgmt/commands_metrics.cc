// What monitoring systems read: by `ndb metrics`, and on the address of --metrics-address.
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

std::string metrics_with(const Context& context, Exposition exposition, const Sizes& sizes) {
  const Seen seen = what_is_seen(context);
  const meta::Job* job = context.seen->running_job();
  MetricsInput in{*context.seen, seen, context.monitor};
  in.now = context.now;
  in.sizes = &sizes;
  in.load = &context.load;
  in.version = context.options.version;
  in.sessions = context.sessions.all().size();
  in.old_catalog = context.core.has_old_catalog();
  if (job != nullptr) in.progress = progress_of(context, *job);
  return metrics_text(in, exposition);
}

}  // namespace

std::string metrics_page(const Context& context, Exposition exposition) {
  return metrics_with(context, exposition, context.sizes.latest());
}

void ndb_metrics(Context& context, Session& s, const Request& r) {
  const Exposition e = r.number("openmetrics") != 0 ? Exposition::openmetrics : Exposition::text;
  context.sizes.survey(context, s, r, all_table_ids(*context.seen), SizeSurvey::Depth::fragments,
                       [&context, r, e](Session& asker, const auto& survey) {
                         context.answer(
                             asker, Reply(reply_header(r)).ok().done_text(metrics_with(context, e, survey->sizes())));
                       });
}

}  // namespace ndb::mgmt
