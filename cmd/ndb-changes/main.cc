// ndb-changes: the committed changes of a cluster, one line each.
#include <poll.h>
#include <unistd.h>

#include "base/text.h"
#include "replay/apply_status.h"
#include "cli/dispatch.h"
#include "client/feed_reader.h"
#include "database_filter.h"
#include "meta/names.h"
#include "printer.h"
#include "sql_script.h"

namespace ndb::changes {
namespace {

constexpr Time kSilence = 2 * kSecond;  // without a batch; then it says what it waits for
constexpr Time kIdle = 5 * kSecond;     // the same with --follow and no known trouble: epochs are seconds apart

// While the cluster is down nothing is written, so no failing write would end a pipeline whose reader has exited.
bool reader_is_gone() {
  pollfd output{STDOUT_FILENO, 0, 0};
  return ::poll(&output, 1, 0) == 1;
}

struct Changes final : cli::Command {
  client::FeedOptions options{.patience = 0};  // next() waits, and says why
  std::string from = "oldest";
  std::uint64_t interval_ms = 200, timeout_s = 60;
  bool follow = false, before = false, has_warned_of_accounts = false, has_warned_of_objects = false;
  std::vector<std::string> database_names, skipped_events;
  std::optional<DatabaseFilter> filter;
  std::set<std::string> homes;        // the databases of options.tables
  std::map<TableId, Epoch> restored;  // until these epochs, ndb-restore has written these tables

  std::vector<std::string> formats() const override { return {"json", "tsv", "sql"}; }
  void declare(cli::Options& o) override {
    o.list("-t,--table", &options.tables, "only this table, TABLE or DATABASE.TABLE; may be given again", "NAME");
    o.list("--database", &database_names, "only the tables of this database; may be given again", "NAME");
    o.text("--from", &from, "begin after this epoch, now, or with the oldest change that is left (default)",
           "EPOCH|now|oldest");
    o.flag("-f,--follow", &follow, "keep printing new changes");
    o.flag("--before", &before, "also print each row as it was before; needs FeedBeforeImages");
    o.flag("--definitions", &options.definitions, "print each change of a definition at its place among the rows");
    o.list("--skip-event", &skipped_events, "with --format=sql: you have made this change of a definition by hand",
           "N");
    o.number("--interval", &interval_ms, "with --follow: ask for a durable epoch this often (200)", "MS");
    o.number("--timeout", &timeout_s, "without --follow: give up after this long without progress (60)", "SECONDS");
  }

  int run(cli::Tool& tool) override {
    std::int64_t epoch = 0;
    const bool number = parse_number(from, &epoch) && epoch >= 0;
    if (!number && from != "now" && from != "oldest")
      return tool.usage("--from: '" + from + "' is neither an epoch, nor now, nor oldest");
    if (interval_ms < 10 || interval_ms > 60'000) return tool.usage("--interval is between 10 and 60000");
    options.after = number ? static_cast<Epoch>(epoch) : from == "now" ? options.kNow : options.kOldest;
    options.interval = static_cast<Time>(interval_ms) * kMillisecond;
    const bool sql = tool.format_word == "sql";
    std::set<std::uint64_t> skipped;
    for (const std::string& text : skipped_events) {
      std::int64_t event = 0;
      if (!sql || !parse_number(text, &event) || event <= 0)
        return tool.usage("--skip-event needs --format=sql and the number of an event");
      skipped.insert(static_cast<std::uint64_t>(event));
    }
    if (!database_names.empty() && !options.tables.empty()) return tool.usage("give either --table or --database");
    options.definitions = options.definitions || sql || !database_names.empty();
    options.runs = !before && !sql;  // Printer looks for the old row of each change
    tool.on_interrupt(sql ? "--from with the epoch in ndb_changes.position continues from there"
                          : "--from with the last epoch that was printed continues from there");
    auto cluster = admin::connect_cluster(tool.connectstring);
    if (!cluster) return tool.fail(cluster.failure());
    for (const std::string& name : options.tables) {
      const auto table = (*cluster)->table(name);
      if (table.error() == Error::no_such_table && options.definitions) continue;  // any more
      if (!table) return tool.fail(table.failure());
      if (table->definition().owner != 0 || same_name(name, meta::kApplyStatus))
        return tool.refuse("table '" + name + "' is an internal one, and cannot be chosen");
      homes.insert(table->definition().database);
    }
    if (Failure f = database_names.empty() ? Failure{} : choose_databases(*(*cluster)->catalog(), sql))
      return tool.fail(f);
    const Failure failure = sql ? print_sql(tool, **cluster, skipped) : print(tool, **cluster);
    return failure ? tool.fail(failure) : cli::kExitDone;
  }

  // The script never writes to `mysql`, but warns of the objects and accounts that change there.
  Failure choose_databases(const meta::Catalog& catalog, bool is_for_script) {
    for (const std::string& name : database_names) {
      if (catalog.databases.find(name) == nullptr && !same_name(name, meta::kDefaultDatabase))
        return {Error::no_such_database, "no such database: '" + name + "'"};
    }
    std::vector<std::string> passing = database_names;
    if (is_for_script) passing.emplace_back("mysql");
    filter.emplace(std::move(passing));
    return {};
  }

  Result<const feed::Batch*> filtered(const cli::Tool& tool, const feed::Batch& batch) {
    if (!filter) return &batch;
    if (batch.has_events) {
      const feed::Batch& part = filter->chosen_part_of(batch);
      if (changes_objects(batch) && !changes_objects(part) && !std::exchange(has_warned_of_objects, true))
        tool.note("warning: a view, trigger, routine or event has changed; --database leaves those out");
      return &part;
    }
    return {Error::no_feed, fmt::format("--database needs the journal of definitions, which begins after epoch {}; run "
                                        "'ndb-mgm upgrade', and give a later epoch to --from",
                                        batch.epoch)};
  }

  Result<const feed::Batch*> next(const cli::Tool& tool, client::Feed& feed) {
    bool told = false;
    for (Time waited = kSecond;; waited += kSecond) {
      const auto batch = feed.next(kSecond);
      if (!batch) return batch;
      if (*batch != nullptr) return filtered(tool, **batch);
      const std::string why = feed.reader().trouble().empty() ? "no epoch becomes durable" : feed.reader().trouble();
      if (!follow && static_cast<std::uint64_t>(waited / kSecond) >= timeout_s) return {Error::not_ready, why};
      if (reader_is_gone()) return {Error::os_failed, "nobody reads the output any more"};
      if (told || waited < (follow && feed.reader().trouble().empty() ? kIdle : kSilence)) continue;
      tool.note("waiting: " + why);
      told = true;
    }
  }

  static bool has_its_name(const meta::Catalog& catalog, const meta::Table& t) {
    const meta::Table* version = catalog.table(t.name);
    while (version != nullptr && version->id != t.id) version = version->former.get();
    return version != nullptr;
  }

  // With --table, only the databases of those tables.
  meta::Databases chosen(const meta::Databases& all) const {
    meta::Databases some;
    for (const std::string& name : homes) {
      if (const meta::Database* d = all.find(name)) some.put(*d);
    }
    return options.tables.empty() ? all : some;
  }

  // It is repeated where the journal of definitions begins.
  Failure print_start(client::Cluster& cluster, const feed::Batch& batch, Printer& printer) {
    const auto status = replay::read_status(cluster);
    if (!status && status.error() != Error::bad_definition) return status.failure();
    std::map<std::string, Epoch> follows;
    for (const ndb::follow::StatusRow& row : status ? status->positions() : std::vector<ndb::follow::StatusRow>()) {
      if (row.number != 0) follows[row.source] = row.number;
    }
    if (status) restored = status->restores(cluster.catalog()->cluster_id);
    std::vector<std::string> chosen_names = options.tables;
    for (const std::string& name : database_names) chosen_names.push_back(name + ".*");
    printer.start(*cluster.catalog(), batch, chosen_names, follows);
    return {};
  }

  // The target of a script cannot tell that it lacks earlier rows.
  Failure check_has_all_rows(const feed::Batch& first) const {
    if (options.after != client::FeedOptions::kOldest || first.after == 0) return {};
    for (const feed::Event& e : first.events) {
      if (!e.existing || !e.newest || e.emptied_later || same_name(e.after->database, "mysql")) continue;
      return {
          Error::feed_gap,
          fmt::format("the redo logs lack the rows that table '{}' had before epoch {}; load a dump, and give --from",
                      e.after->name, first.after + 1)};
    }
    return {};
  }

  Failure print_sql(const cli::Tool& tool, client::Cluster& cluster, const std::set<std::uint64_t>& skipped) {
    client::Feed feed = cluster.feed(options);
    SqlScript script(tool, cluster, skipped);
    Time marked = 0;
    for (bool first = true, last = false; !last && !cli::output_failed(); first = false) {
      const auto found = next(tool, feed);
      if (!found) return found.failure();
      const feed::Batch& batch = **found;
      if (Failure f = first ? check_has_all_rows(batch) : Failure{}) return f;
      last = !follow && batch.epoch >= feed.reader().head();
      if (batch.changes.empty() && batch.events.empty() && !first && !last && cluster.now() - marked < kSecond)
        continue;
      marked = cluster.now();
      if (Failure f = script.print(batch)) return f;
    }
    return {};
  }

  void warn_of_accounts(const cli::Tool& tool) {
    if (std::exchange(has_warned_of_accounts, true)) return;
    const bool are_wanted = options.definitions || !options.tables.empty();
    tool.note(fmt::format("warning: shared accounts have changed, and are left out for their hashes of passwords; {}",
                          are_wanted ? "the certificate needs --read=mysql.ndb_accounts"
                                     : "--definitions or --table=mysql.ndb_accounts prints them"));
  }

  Failure print(const cli::Tool& tool, client::Cluster& cluster) {
    client::Feed feed = cluster.feed(options);
    Printer printer(tool.format_word != "tsv", before);
    Time marked = 0;
    for (bool first = true, last = false; !last && !cli::output_failed(); first = false) {
      const auto found = next(tool, feed);
      if (!found) return found.failure();
      const feed::Batch& batch = **found;
      if (batch.omits_accounts) warn_of_accounts(tool);
      printer.set_numbering(meta::numbering_of(*cluster.catalog()));
      const bool starts = first || batch.has_events != printer.has_events();
      if (starts && !first) printer.end_of_epoch(batch.after);
      if (Failure f = starts ? print_start(cluster, batch, printer) : Failure{}) return f;
      printer.begin_batch(batch.time_ms, feed.reader().durable());
      const bool databases = batch.databases && !batch.has_events;
      if (databases && first) printer.databases(chosen(*batch.databases), batch.after + 1);
      for (const feed::Event& e : batch.events) printer.event(e);
      for (feed::Change c : batch.changes) {
        if (const auto until = restored.find(c.table->definition->id); until != restored.end())
          c.applied = c.applied || c.epoch <= until->second;
        const bool current =
            c.operation == feed::Operation::define && has_its_name(*cluster.catalog(), *c.table->definition);
        if (Failure f = printer.change(c, current)) return f;
      }
      if (databases && !first) printer.databases(chosen(*batch.databases), batch.epoch);
      last = !follow && batch.epoch >= feed.reader().head();
      const bool empty = batch.changes.empty() && batch.events.empty() && !databases;
      if (empty && !starts && !last && cluster.now() - marked < kSecond) continue;
      marked = cluster.now();
      printer.end_of_epoch(batch.epoch);
    }
    return {};
  }
};

}  // namespace
}  // namespace ndb::changes

int main(int argc, char** argv) {
  using namespace ndb;
  static constexpr cli::Subcommand kTable[] = {
      {"", "", cli::make_command<changes::Changes>, "ndb-changes --follow --from=now --table=shop.orders"}};
  return cli::tool_main("ndb-changes", "print the committed changes of a cluster", kTable, argc, argv);
}
