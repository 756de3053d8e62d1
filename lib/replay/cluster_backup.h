// Restores backups that this cluster, or another one of this product, has made (lib/feed).
#pragma once
#include <string>
#include <vector>

#include "replay/apply_status.h"
#include "feed/backup_reader.h"
#include "archive/part_files.h"
#include "objects/name.h"
#include "replay/restoration.h"
#include "replay/trigger_tables.h"

namespace ndb::restore {

class ClusterBackup final : public Restoration {
 public:
  ClusterBackup(admin::Client& tool, Options options) : Restoration(tool, std::move(options)) {}
  // `backup` 0: the only one or, for a point in time, the newest intact one before it.
  Failure open(std::vector<archive::FilePart> parts, std::uint64_t backup);
  std::uint64_t id() const { return reader_.id(); }
  std::uint64_t cluster() const { return reader_.about().cluster; }
  Failure run() override;

 private:
  Failure read(std::uint64_t backup);  // and tests all of it
  Failure read_newest_before(const feed::PointInTime& until);
  Result<std::uint64_t> newest_before(const feed::PointInTime& until);
  Failure replay_archive(const feed::PointInTime& until);
  Failure find_losses(client::Cluster& cluster, const std::set<std::uint32_t>& missing) override;
  Failure each_value(std::uint32_t table, std::uint16_t column, const TakeValue& take) override;
  Failure find_outdated_objects();
  bool is_dropped_object(const Restored& r, const store::RowShape& shape, Bytes image) const;
  Failure print_rows();
  bool picks_objects(const meta::Catalog& catalog) const;
  Failure restore_definitions();
  Failure restore_and_verify();
  Failure restore_contents(client::Cluster& cluster);
  Failure fill_new_sequences(client::Cluster& cluster);
  Failure keep_advanced_sequences(client::Cluster& cluster);
  Failure restore_objects(client::Cluster& cluster);
  void publish_objects();
  Failure note_triggers(client::Cluster& cluster) const;
  Failure name_accounts(client::Cluster& cluster);
  Loading how_to_load() const { return writes_rows() ? Loading::images : Loading::comparison; }
  Failure inherit_positions(TableId table, const std::string& own, follow::Status* status);
  Failure record_position(TableId positions);  // the backup's ndb_apply_status, unless it has been restored; else 0
  // Whether rows are written. Otherwise --restore-epoch compares them with those that earlier runs have restored.
  bool writes_rows() const { return options_.data && !(options_.epoch_alone && share_); }
  Failure restore_table(TableId id, Restored& r);
  using Holders = std::map<std::uint64_t, std::string>;  // id of a long value -> key of its row
  static bool hold(const meta::Table& table, const store::RowShape& shape, Bytes image, Holders* holders);
  Result<meta::Table> prepare_existing(const std::string& name, std::uint64_t counter, Holders* holders);
  Failure find_excluded(TableId id, const meta::Table& now, std::set<std::uint64_t>* values);
  Failure write_table(TableId id, Restored& r, Holders* holders);
  Failure write_rows(Restored& r, const std::vector<std::string>& images);
  Failure free_unused(const Restored& r, const std::set<std::uint64_t>& held);
  Failure write_side(TableId id, const Restored& owner, Holders* holders);

  std::vector<archive::FilePart> files_;
  feed::BackupReader reader_;
  TriggerTables trigger_tables_;
  bool has_outdated_objects_ = false;     // their rows do not follow their tables and databases yet
  objects::ObjectNames dropped_objects_;  // with those
  bool picks_objects_ = false;
};

}  // namespace ndb::restore
