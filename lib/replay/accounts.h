// The shared accounts that a restore brings back or changes. Somebody may have dropped or changed one on purpose.
#pragma once
#include "replay/object_table.h"
#include "replay/restoration.h"

namespace ndb::restore {

// `replaces`: the backup's rows replace those that exist.
Result<std::vector<RestoredAccount>> accounts_to_restore(feed::BackupReader& backup, client::Cluster& cluster,
                                                         bool replaces);

}  // namespace ndb::restore
