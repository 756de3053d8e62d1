// Which tables and databases of a backup are restored, and what they are called.
#include <algorithm>

#include "admin/schema.h"
#include "admin/status.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "replay/image_qualifiers.h"
#include "replay/restoration.h"

namespace ndb::restore {

namespace {

// Tells whether a name of the command line means one of the backup. NDB Cluster may have both `t` and `T`.
class BackupNames {
 public:
  void add(const std::string& name) { names_.insert(name); }
  bool means(const std::string& given, const std::string& name) const {
    return given == name || (same_name(given, name) && !names_.contains(given));
  }
  bool any_means(const std::set<std::string>& given, const std::string& name) const {
    return std::ranges::any_of(given, [&](const std::string& one) { return means(one, name); });
  }
  bool has(const std::string& given) const {
    return std::ranges::any_of(names_, [&](const std::string& name) { return means(given, name); });
  }
  const std::string* replacement(const std::map<std::string, std::string>& given, const std::string& name) const {
    const auto found = std::ranges::find_if(given, [&](const auto& pair) { return means(pair.first, name); });
    return found == given.end() ? nullptr : &found->second;
  }

 private:
  std::set<std::string> names_;
};

// False: the table is left out, as it would be if its statement had failed.
bool admits_unfinished(feed::Rewrite rewrite, const std::string& table, bool is_named, const admin::Client& tool,
                       Losses* losses) {
  constexpr const char* kCause = "because the statement that fills it had not ended";
  if (rewrite == feed::Rewrite::filling && !is_named) {
    tool.note(fmt::format("warning: table '{}' is left out, {}", table, kCause));
    return false;
  }
  if (rewrite == feed::Rewrite::deleting) {
    losses->add(fmt::format("table '{}' may keep some rows of an unfinished DROP or TRUNCATE PARTITION", table));
  } else if (rewrite != feed::Rewrite::none) {
    losses->add(fmt::format("table '{}' may have only a part of its rows, {}", table, kCause));
  }
  return true;
}

Failure check_given_names(const Options& o, const BackupNames& tables, const BackupNames& databases) {
  for (const auto* names : {&o.include, &o.exclude}) {
    for (const std::string& name : *names) {
      if (!tables.has(name)) return {Error::no_such_table, "the backup has no table '" + name + "'"};
    }
  }
  std::set<std::string> wanted = o.exclude_databases;
  for (const char* never_restored : {"mysql", "sys"}) wanted.erase(never_restored);
  wanted.insert(o.include_databases.begin(), o.include_databases.end());
  for (const auto& [name, prefix] : o.prefixes) wanted.insert(name);
  for (const std::string& name : wanted) {
    if (!databases.has(name)) return {Error::no_such_table, "the backup has no database '" + name + "'"};
  }
  for (const auto& [name, to] : o.renamed) {
    if (!tables.has(name)) return {Error::no_such_table, "the backup has no table '" + name + "' to rename"};
  }
  return {};
}

bool takes_whole(const Options& o, const BackupNames& databases, const std::string& name) {
  const bool all = o.include.empty() && o.include_databases.empty();
  return (all || databases.any_means(o.include_databases, name)) && !databases.any_means(o.exclude_databases, name);
}

Failure would_share_name(const std::string& first, const std::string& second, const std::string& name) {
  return {Error::bad_definition, fmt::format("tables '{0}' and '{1}' would both be called '{2}': give one of them "
                                             "another name with --rename={3}:NAME",
                                             first, second, name, shell_word(second))};
}

}  // namespace

std::string sql_database(const std::string& database) {
  return database.empty() ? std::string(meta::kDefaultDatabase) : database;
}

Renaming renaming_of(const Options& options, const meta::Catalog& catalog, const std::string& user) {
  const bool is_renamed =
      std::ranges::any_of(options.prefixes, [&](const auto& p) { return same_name(p.first, user); });
  Renaming renaming;
  for (const auto& [from, to] : options.prefixes) {
    const bool has_original = same_name(from, meta::kDefaultDatabase) || catalog.databases.find(from) != nullptr;
    if (has_original && !is_renamed) continue;
    const meta::Database* existing = catalog.databases.find(to);
    if (!same_name(from, to)) renaming.databases[lowered(from)] = existing != nullptr ? existing->name : to;
  }
  return renaming;
}

std::string Restoration::Candidate::database() const {
  if (stored != nullptr && !stored->database.empty()) return stored->database;
  return full_name == name ? std::string(meta::kDefaultDatabase)
                           : full_name.substr(0, full_name.size() - name.size() - 1);
}

Destination Restoration::Candidate::destination(const std::string* new_database, const std::string* new_name) const {
  Destination to{new_database != nullptr ? *new_database : database(),
                 stored != nullptr ? std::string(own_name(*stored)) : name};
  if (stored == nullptr) to.short_name = new_database != nullptr ? *new_database + "_" + name : name;
  if (stored != nullptr && !stored->local_name.empty() && new_database == nullptr) to.short_name = name;
  if (new_name != nullptr) to = {to.database, *new_name, to.short_name.empty() ? "" : *new_name, true};
  if (!same_name(to.database, meta::kDefaultDatabase)) return to;
  return {{}, to.short_name.empty() ? to.own_name : to.short_name, {}, to.renamed};
}

Failure Restoration::choose(const std::vector<Candidate>& tables, const meta::Databases& databases, bool partial) {
  BackupNames table_names, database_names;
  whole_backup_ = !partial && options_.include.empty() && options_.include_databases.empty();
  for (const meta::Database& d : databases.all()) database_names.add(d.name);
  for (const Candidate& t : tables) {
    for (const std::string& name : {t.name, t.full_name}) table_names.add(name);
    database_names.add(t.database());
  }
  if (const std::string main(meta::kDefaultDatabase); takes_whole(options_, database_names, main))
    selection_.databases.insert(main);
  for (meta::Database d : databases.all()) {
    const bool whole = !partial && takes_whole(options_, database_names, d.name);
    if (whole) selection_.databases.insert(lowered(d.name));
    const std::string* new_name = database_names.replacement(options_.prefixes, d.name);
    d = {new_name != nullptr ? *new_name : d.name, d.collation, false, d.details};
    if (same_name(d.name, meta::kDefaultDatabase)) continue;
    if (whole) whole_databases_.insert(d.name);
    databases_.put(std::move(d));
  }
  for (const Candidate& t : tables) {
    const auto named = [&](const std::set<std::string>& names) {
      const std::string original(meta::without_copy_suffix(t.full_name));
      return table_names.any_means(names, t.name) || table_names.any_means(names, original);
    };
    // Only a cluster that goes on to follow the source can complete the copy of an ALTER TABLE.
    const bool is_copy = t.full_name.ends_with(meta::kCopySuffix);
    if (is_copy && !options_.restore_epoch) continue;
    if (!(takes_whole(options_, database_names, t.database()) || named(options_.include)) || named(options_.exclude))
      continue;
    if (options_.exclude_intermediate && t.name.starts_with("#sql")) continue;
    const bool is_unfinished_copy = t.full_name.find("#sql-alter-") != std::string::npos && !options_.restore_epoch;
    feed::Rewrite rewrite = is_copy ? feed::Rewrite::none : t.rewrite;  // an online copy is held while it is filled
    if (is_unfinished_copy) rewrite = feed::Rewrite::filling;
    if (!admits_unfinished(rewrite, t.name, named(options_.include), tool_, &losses_)) continue;
    const std::string* new_name = table_names.replacement(options_.renamed, t.full_name);
    if (new_name == nullptr) new_name = table_names.replacement(options_.renamed, t.name);
    const Destination& to = destinations_[t.id] =
        t.destination(database_names.replacement(options_.prefixes, t.database()), new_name);
    restored_[t.id].from = t.stored != nullptr ? t.name : t.full_name;
    restored_[t.id].name = to.short_name.empty() ? to.full_name() : to.short_name;
  }
  if (options_.lenient) return {};
  if (Failure f = check_given_names(options_, table_names, database_names)) return f;
  const bool nothing = restored_.empty() && whole_databases_.empty();
  return nothing && !tables.empty() ? Failure{Error::no_such_table, "the backup has no such tables"} : Failure{};
}

void Restoration::leave_out(std::uint32_t table) {
  restored_.erase(table);
  destinations_.erase(table);
}

Failure Restoration::name_tables(const meta::Catalog& catalog, std::map<std::uint32_t, meta::Table>* definitions) {
  std::map<std::string, int> wishes;  // for each name
  for (auto& [id, to] : destinations_) {
    divide_new_name(catalog.databases, databases_, &to);
    for (const std::string& name : {to.full_name(), to.short_name}) wishes[lowered(name)]++;
  }
  std::map<std::string, std::string> taken;  // name here -> name in the backup
  for (auto& [id, t] : *definitions) {
    Destination& to = destinations_.at(id);
    Restored& r = restored_.at(id);
    if (wishes[lowered(to.short_name)] > 1 && !to.renamed) to.short_name.clear();
    const Renaming renaming = renaming_of(options_, catalog, sql_database(t.database));
    if (Failure f = name_in_cluster(catalog, to, &t)) return f;
    if (const Failure f = rename_in_server_image(&t, renaming))
      losses_.add(fmt::format("table '{}' may use a sequence of its old database: {}", t.name, f.sentence()));
    r.name = t.name;
    selection_.tables[id] = {t.database, std::string(own_name(t))};
    if (const auto [other, fresh] = taken.emplace(lowered(t.name), r.from); !fresh)
      return would_share_name(other->second, r.from, t.name);
  }
  return {};
}

std::vector<meta::Database> Restoration::plan_databases(const meta::Catalog& catalog, std::set<std::string> names) {
  if (options_.schema && !options_.exclude_missing_tables)
    names.insert(whole_databases_.begin(), whole_databases_.end());
  std::vector<meta::Database> missing;
  for (const std::string& name : names) {
    if (name.empty() || catalog.databases.find(name) != nullptr) continue;
    const meta::Database* stored = databases_.find(name);
    missing.push_back(stored != nullptr ? *stored : meta::Database{name});
  }
  return missing;
}

Failure Restoration::create_databases(schema::Executor& executor, const std::vector<meta::Database>& databases) {
  for (const meta::Database& database : databases) {
    if (const Failure f = executor.in_turn([&] { return admin::create_database(tool_, {database, true}); }))
      return {f.error, "database '" + database.name + "': " + f.sentence()};
    created_databases_ = true;
  }
  return {};
}

}  // namespace ndb::restore
