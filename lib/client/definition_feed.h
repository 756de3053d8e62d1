// The definitions as they were at the position of a feed (docs/internals/FEED.md). It takes the present catalog, undoes
// the events of the journal back to that position, and then redoes them between the batches.
#pragma once
#include <set>

#include "client/journal_reader.h"
#include "feed/batch.h"
#include "feed/batch_builder.h"

namespace ndb::client {

class DefinitionFeed {
 public:
  // `names`: the chosen tables, as they are called at the position or later; none = all. The builder is told of them.
  DefinitionFeed(std::vector<std::string> names, feed::BatchBuilder& builder, bool has_releases = false)
      : names_(std::move(names)), builder_(builder), has_releases_(has_releases) {}

  // True: it knows the events up to this view of the cluster. See JournalReader::reach().
  bool reach(Time now, ClientMachine& m, View view);
  void close(ClientMachine& m) { journal_.close(m); }
  Epoch begin() const { return journal_.page().begin; }  // the journal does not cover this epoch and earlier ones
  Epoch forgotten() const { return journal_.missed(); }

  // Goes back to this position, the first time only. REQUIRES: reach() has returned true for this catalog.
  Failure open(const meta::Catalog& now, Epoch position);
  Epoch last_epoch_like(Epoch first) const;  // up to which the definitions of this epoch hold
  // Redoes the events up to the beginning of this epoch, and gives them to the batch.
  void begin_batch(Epoch first, feed::Batch* batch);

 private:
  struct Fate {  // of a table, by the events that are known
    meta::TableState newest;
    std::uint64_t number = 0, emptied = 0;
    std::vector<meta::SchemaEvent> identified;  // it has taken other identities, the latest first
  };
  void replace(const meta::TableState& from, const meta::TableState& to, Version version);
  void replace(const std::optional<meta::Database>& from, const std::optional<meta::Database>& to);
  Failure choose();
  bool is_named(const meta::Table& t) const;
  bool redo(feed::Event* event, Epoch seen);
  feed::Event with_fate(feed::Event e) const;
  void list_existing(Epoch epoch, std::vector<feed::Event>* events);

  const std::vector<std::string> names_;
  feed::BatchBuilder& builder_;
  const bool has_releases_;  // FeedOptions::releases
  JournalReader journal_{true};
  std::deque<meta::SchemaEvent> coming_;
  std::map<TableId, std::shared_ptr<Fate>> fates_;
  std::map<TableId, Epoch> creations_;  // before the feed begins
  bool opened_ = false, listed_ = false;
  meta::Tables tables_;
  meta::Databases databases_;
  meta::DiskObjects disk_;
  std::set<TableId> chosen_;
  std::set<std::string> homes_;  // their databases
};

}  // namespace ndb::client
