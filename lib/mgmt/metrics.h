// The metrics of the whole cluster as text, for Prometheus and everything that reads its formats. The table of names is
// metrics.def. Pure.
#pragma once
#include <string>

#include "meta/catalog.h"
#include "mgmt/load_monitor.h"
#include "mgmt/monitor.h"
#include "mgmt/report.h"
#include "mgmt/sizes.h"

namespace ndb::mgmt {

enum class Exposition {
  text,         // text format 0.0.4: also what textfile collectors read
  openmetrics,  // OpenMetrics 1.0.0
};

struct MetricsInput {
  const meta::Catalog& catalog;
  const Seen& seen;
  const Monitor& monitor;
  Time now = 0;
  Progress progress = {};         // of the running job
  std::string_view version = {};  // of the answering server
  std::size_t sessions = 0;
  bool old_catalog = false;  // the server has not heard from a leader since its start
  const LoadMonitor* load = nullptr;
  const Sizes* sizes = nullptr;
};

std::string metrics_text(const MetricsInput& in, Exposition exposition);

}  // namespace ndb::mgmt
