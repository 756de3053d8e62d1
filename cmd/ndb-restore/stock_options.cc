#include "stock_options.h"

#include "base/text.h"
#include "cli/ndb_names.h"

namespace ndb::restore {

void StockOptions::declare(cli::Options& o) {
  o.text("--backup-path", &backup_path, "the same as PATH", "DIR");
  o.flag("-m,--restore-meta", &meta_, "without -r: the same as --only=schema");
  o.flag("-r,--restore-data", &data_, "without -m: the same as --only=data");
  o.list("--include-tables", &include_tables_, "restore these tables only", "DB.TABLE,..");
  o.list("--exclude-tables", &exclude_tables_, "leave these tables out", "DB.TABLE,..");
  o.list("--include-databases", &include_databases_, "restore these databases only", "DB,..");
  o.list("--exclude-databases", &exclude_databases_, "leave these databases out", "DB,..");
  o.list("--rewrite-database", &rewritten_, "restore database OLD as NEW; may be given again", "OLD,NEW");
  o.number("-p,--parallelism", &parallelism_, "transactions in flight (64)");
  o.flag("-R,--rebuild-indexes", &rebuild_indexes_, "test the constraints; indexes are built while the rows arrive");
  o.flag("-D,--disable-indexes", &disable_indexes_, "the same as --accept-violations");
  o.flag("-A,--promote-attributes", &no_effect_, "has no effect: values are converted whenever they fit");
}

Failure StockOptions::interpret(Options* o) const {
  const auto add = [](const std::vector<std::string>& lists, std::set<std::string>& names) {
    for (const std::string& list : lists) {
      for (const std::string_view name : split_words(list, ",")) names.emplace(name);
    }
  };
  add(include_tables_, o->include);
  add(exclude_tables_, o->exclude);
  add(include_databases_, o->include_databases);
  add(exclude_databases_, o->exclude_databases);
  for (const std::string& pair : rewritten_) {
    const auto names = split_words(pair, ",");
    if (names.size() != 2) return {Error::bad_definition, "--rewrite-database: '" + pair + "' is not OLD,NEW"};
    o->prefixes[std::string(names[0])] = names[1];
  }
  if (meta_ || data_ || rebuild_indexes_) {
    if (!o->schema || !o->data) return {Error::bad_definition, "--only does not go with -m, -r or --rebuild-indexes"};
    o->schema = meta_;
    o->data = data_;
  }
  o->lenient = cli::ndb_name() != nullptr;
  o->exclude_intermediate = cli::ndb_arguments().flag("exclude-intermediate-sql-tables", cli::ndb_name() != nullptr);
  if (cli::ndb_name() != nullptr && data_) o->load.replace = true;
  o->epoch_alone = cli::ndb_name() != nullptr && o->restore_epoch && !names_work();
  if (o->epoch_alone) o->schema = false;
  o->check_only = rebuild_indexes_;
  if (disable_indexes_ && !rebuild_indexes_) o->accept_violations = true;
  if (parallelism_ != 0) o->load.inflight = std::min<std::uint64_t>(parallelism_, limits::kClientWritesMax);
  return {};
}

}  // namespace ndb::restore
