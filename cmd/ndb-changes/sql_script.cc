#include "sql_script.h"

#include <algorithm>

#include "database_filter.h"
#include "base/text.h"
#include "meta/rights.h"
#include "sql_definitions.h"
#include "sql_text.h"

namespace ndb::changes {

Failure SqlScript::print(const feed::Batch& batch) {
  if (!batch.has_events) {
    return {Error::no_feed, fmt::format("--format=sql needs the journal of definitions, which begins after epoch {}; "
                                        "run 'ndb-mgm upgrade', and give a later epoch to --from",
                                        batch.epoch)};
  }
  if (own_row_.empty()) start(batch.after);
  Failure failure;
  for (auto begin = batch.events.begin(); begin != batch.events.end() && !failure;) {
    const auto end = std::find_if(begin, batch.events.end(), [&](const feed::Event& e) {
      return e.version != begin->version || e.existing != begin->existing;
    });
    failure = change_definitions({begin, end});
    begin = end;
  }
  if (!failure) {
    warn_of_objects(batch);
    out_.put("START TRANSACTION;\n");
    lock_position();
    failure = rows_.print(batch);
  }
  if (!failure) {
    position_ = batch.epoch;
    out_.put(fmt::format("UPDATE ndb_changes.position SET epoch = {} WHERE {};\nCOMMIT;\n", position_, own_row_));
  }
  out_.flush();
  return failure;
}

// The mode is not strict, so that the target takes all that a lax session has stored, and ignores generated columns.
void SqlScript::start(Epoch after) {
  const std::string cluster = text_literal(hex(cluster_.catalog()->cluster_id));
  own_row_ = "cluster = " + cluster;
  position_ = after;
  out_.put(fmt::format(R"(SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION';
/*!\C utf8mb4 */
SET NAMES utf8mb4;
SET time_zone = '+00:00', foreign_key_checks = 0, unique_checks = 1, autocommit = 1, completion_type = 0,
  sql_safe_updates = 0, explicit_defaults_for_timestamp = 1, wait_timeout = 31536000;
CREATE DATABASE IF NOT EXISTS ndb_changes;
CREATE TABLE IF NOT EXISTS ndb_changes.position (cluster CHAR(16) PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL,
  event BIGINT UNSIGNED NOT NULL, step INT UNSIGNED NOT NULL) ENGINE=InnoDB;
INSERT IGNORE INTO ndb_changes.position VALUES ({}, {}, 0, 0);
)",
                       cluster, after));
  lock_position();
}

void SqlScript::lock_position() {
  out_.put(
      fmt::format("SELECT epoch, event, step INTO @ndb_epoch, @ndb_event, @ndb_step FROM ndb_changes.position WHERE {} "
                  "FOR UPDATE;\n",
                  own_row_));
  out_.put(require(
      fmt::format("@ndb_epoch = {}", position_),
      fmt::format("CONCAT('these changes follow epoch {}; run ndb-changes with --from=', @ndb_epoch)", position_)));
}

Failure SqlScript::change_definitions(std::span<const feed::Event> entry) {
  if (std::ranges::any_of(entry, [&](const feed::Event& e) { return skipped_.contains(e.number); })) return {};
  const auto statements = statements_for(entry, *cluster_.catalog());
  if (!statements) return statements.failure();
  std::size_t step = 0;
  for (const std::string& statement : *statements) {
    const std::string place = fmt::format("({}, {})", entry.front().number, ++step);
    out_.put(only_if("(@ndb_event, @ndb_step) < " + place, statement));
    out_.put(only_if("(@ndb_event, @ndb_step) < " + place,
                     fmt::format("UPDATE ndb_changes.position SET event = {}, step = {} WHERE {}", entry.front().number,
                                 step, own_row_)));
  }
  return {};
}

void SqlScript::warn_of_objects(const feed::Batch& batch) {
  const auto is_account = [](const feed::Change& c) {
    return c.operation < feed::Operation::define && meta::has_passwords(*c.table->definition);
  };
  if (!warned_of_accounts_ && (batch.omits_accounts || std::ranges::any_of(batch.changes, is_account))) {
    tool_.note("warning: shared accounts have changed; the output has only tables and their rows");
    warned_of_accounts_ = true;
  }
  if (warned_ || !changes_objects(batch)) return;
  tool_.note("warning: a view, trigger, routine or event has changed; the output has only tables and their rows");
  warned_ = true;
}

}  // namespace ndb::changes
