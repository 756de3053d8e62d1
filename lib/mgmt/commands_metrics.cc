// What monitoring systems read: by `ndb metrics`, and on the address of --metrics-address.
#include "mgmt/commands.h"

namespace ndb::mgmt {

std::string metrics_page(const Context& context, Exposition exposition) {
  const Seen seen = what_is_seen(context);
  const meta::Job* job = context.seen->running_job();
  MetricsInput in{*context.seen, seen, context.monitor};
  in.now = context.now;
  in.load = &context.load;
  in.version = context.options.version;
  in.sessions = context.sessions.all().size();
  in.old_catalog = context.core.has_old_catalog();
  if (job != nullptr) in.progress = progress_of(context, *job);
  return metrics_text(in, exposition);
}

void ndb_metrics(Context& context, Session& s, const Request& r) {
  const Exposition e = r.number("openmetrics") != 0 ? Exposition::openmetrics : Exposition::text;
  context.answer(s, Reply(reply_header(r)).ok().done_text(metrics_page(context, e)));
}

}  // namespace ndb::mgmt
