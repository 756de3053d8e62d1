#include "sql/ddl/table_options.h"

#include <charconv>

#include "meta/listed.h"
#include "sql/ddl/column_type.h"

namespace ndb::sql {

namespace {

// They tune MySQL's storage of rows, and each takes one value.
constexpr const char* kOptionsWithoutEffect[] = {
    "AUTOEXTEND_SIZE",   "AVG_ROW_LENGTH",   "CHECKSUM",           "COMPRESSION",
    "CONNECTION",        "DELAY_KEY_WRITE",  "ENCRYPTION_KEY_ID",  "ENGINE_ATTRIBUTE",
    "INSERT_METHOD",     "KEY_BLOCK_SIZE",   "MAX_ROWS",           "MIN_ROWS",
    "PACK_KEYS",         "PAGE_CHECKSUM",    "PAGE_COMPRESSED",    "PAGE_COMPRESSION_LEVEL",
    "PASSWORD",          "ROW_FORMAT",       "SECONDARY_ENGINE",   "SECONDARY_ENGINE_ATTRIBUTE",
    "STATS_AUTO_RECALC", "STATS_PERSISTENT", "STATS_SAMPLE_PAGES", "TABLE_CHECKSUM",
    "TRANSACTIONAL"};

std::string option_value(TokenReader& w) {
  w.take("=");
  return w.name();
}

bool take_option_without_effect(TokenReader& w, DefinitionContext& context) {
  const auto option = std::ranges::find_if(kOptionsWithoutEffect, [&](const char* name) {
    return w.take(name) || w.take(fmt::format("`{}`", name));  // MariaDB prints its engines' options in quotes
  });
  if (option != std::end(kOptionsWithoutEffect)) {
    context.warn(fmt::format("{} has no effect", *option));
  } else if (w.take({"DATA", "DIRECTORY"}) || w.take({"INDEX", "DIRECTORY"})) {
    context.warn("DATA DIRECTORY and INDEX DIRECTORY have no effect");
  } else {
    return w.take({"WITHOUT", "ROWID"});
  }
  w.take("=");
  const bool number = w.peek().kind == Token::Kind::number;
  w.item();
  if (number && !w.take("K") && !w.take("M")) w.take("G");
  return true;
}

Failure set_ndb_option(const std::string& name, const std::string& value, DefinitionContext& context, meta::Table* t) {
  if (same_name(name, "FULLY_REPLICATED")) {
    t->fully_replicated = value == "1";
    return value == "0" || value == "1" ? Failure{} : bad_definition("FULLY_REPLICATED is 0 or 1");
  }
  if (same_name(name, "PARTITION_BALANCE")) {
    const bool multiple = lowered(value).starts_with("for_ra_by_ldm_x_");
    if (multiple) context.warn("PARTITION_BALANCE=" + value + " is replaced by FOR_RA_BY_LDM");
    const auto named = [&](const char* balance) { return same_name(multiple ? "FOR_RA_BY_LDM" : value, balance); };
    const auto word = std::ranges::find_if(meta::kBalances, named);
    if (word == std::end(meta::kBalances))
      return bad_definition("PARTITION_BALANCE is one of " + meta::listed(meta::kBalances));
    t->balance = static_cast<meta::Balance>(word - meta::kBalances);
  } else if (same_name(name, "NOLOGGING")) {
    if (value != "0") context.warn("NOLOGGING has no effect: the table's rows are written to disk");
  } else if (same_name(name, "READ_BACKUP")) {
    if (value != "0") context.warn("READ_BACKUP has no effect: the primary replica answers reads");
  } else if (same_name(name, "TTL")) {
    return bad_definition("rows do not expire here, so leave out TTL, and delete them with an event or a job");
  } else {
    return bad_definition("NDB_TABLE= has no option '" + name + "'");
  }
  return {};
}

// Behind PARTITION BY. The cluster always spreads rows by a hash of a key, and chooses the number of fragments.
Failure read_partitioning(TokenReader& w, DefinitionContext& context) {
  w.take("LINEAR");
  if (!w.take("KEY")) {
    if (!w.is("HASH") && !w.is("RANGE") && !w.is("LIST")) return bad_definition("write PARTITION BY KEY (columns)");
    context.warn("PARTITION BY " + w.item() + " has no effect: the rows are spread by their primary key");
    while (!w.at_end()) w.item();
    return {};
  }
  if (w.take("ALGORITHM")) option_value(w);
  context.partition_key = w.item();
  const bool counted = w.take("PARTITIONS");
  if (counted) w.item();
  const bool listed = w.is("(");
  if (listed) w.item();
  if (counted || listed) context.warn("the number of partitions follows from PARTITION_BALANCE, not from PARTITIONS");
  return {};
}

Failure read_option(TokenReader& w, DefinitionContext& context, meta::Table* t) {
  if (w.take({"PARTITION", "BY"})) return read_partitioning(w, context);
  if (w.is("PARTITION_BALANCE") || w.is("FULLY_REPLICATED")) {
    const std::string name = w.item();
    return set_ndb_option(name, option_value(w), context, t);
  }
  if (w.take("COMMENT")) {
    w.take("=");
    if (!w.is_string()) return bad_definition("write COMMENT='text'");
    t->comment = w.name();
    return set_comment_options(context, t);
  }
  if (w.take({"REMOVE", "PARTITIONING"})) {
    context.partition_key = "()";
  } else if (w.take("AUTO_INCREMENT")) {
    const std::string number = option_value(w);
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), t->first_number);
    if (error != std::errc{} || end != number.data() + number.size() || t->first_number > INT64_MAX)
      return bad_definition("AUTO_INCREMENT takes a number below 2^63, not '" + number + "'");
    if (t->first_number == 1) t->first_number = 0;
  } else if (w.take("TABLESPACE")) {
    const std::string name = option_value(w);
    if (name.empty()) return bad_definition("TABLESPACE needs a name");
    meta::is_tablespace_of_innodb(name) ? context.warn("TABLESPACE " + name + " has no effect")
                                        : void(t->tablespace = name);
  } else if (const bool disk = w.take({"STORAGE", "DISK"}); disk || w.take({"STORAGE", "MEMORY"})) {
    t->on_disk = disk;
  } else if (w.take("ENGINE") || w.take({"STORAGE", "ENGINE"})) {
    const std::string engine = option_value(w);
    if (engine.empty()) return bad_definition("ENGINE needs a name");
    if (!same_name(engine, "NDB") && !same_name(engine, "NDBCLUSTER"))
      context.warn("ENGINE=" + engine + " has no effect: every table is a table of the cluster");
  } else if (w.take("ENCRYPTION") || w.take("ENCRYPTED") || w.take("`ENCRYPTED`")) {
    return check_encryption(option_value(w));
  } else if (!w.take(",") && !take_option_without_effect(w, context)) {
    return bad_definition("'" + w.rest() + "' has no meaning here; see ndb-sql(1)");
  }
  return {};
}

}  // namespace

Failure set_options(TokenReader& w, DefinitionContext& context, meta::Table* t) {
  CharsetClauses charset;
  while (!w.at_end()) {
    w.take("DEFAULT");
    auto taken = charset.take(w, context);
    if (taken && !*taken) taken = take_algorithm_or_lock(w, context);
    if (Failure f = !taken ? taken.failure() : *taken ? Failure{} : read_option(w, context, t)) return f;
  }
  const auto collation = charset.choose(t->collation);
  if (!collation) return collation.failure();
  t->collation = *collation;
  if (charset.given()) context.binary = charset.binary();
  return {};
}

void warn_of_indexed_disk_columns(const meta::Table& t, DefinitionContext& context) {
  const std::vector<std::uint16_t> on_disk = columns_for_disk(t);
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const meta::Column& c = t.columns[i];
    if (c.storage == meta::Storage::disk && !is_long(c.type) && std::ranges::count(on_disk, i) == 0)
      context.warn("column '" + c.name + "' stays in memory, because it is in a key or an index");
  }
}

Failure set_comment_options(DefinitionContext& context, meta::Table* t) {
  constexpr std::string_view kMark = "ndb_table=";
  const std::size_t mark = lowered(t->comment).find(kMark);
  if (mark == std::string::npos) return {};
  const std::string options = t->comment.substr(mark + kMark.size());
  TokenReader w(options);
  do {
    if (w.peek(1).text != "=") break;  // the rest is prose
    const std::string name = w.item();
    w.take("=");
    if (Failure f = set_ndb_option(name, unquoted(w.item()), context, t)) return f;
  } while (w.take(",") || !w.at_end());
  return {};
}

// Every change is online, which is all that INPLACE and LOCK=NONE ask for.
Result<bool> take_algorithm_or_lock(TokenReader& w, DefinitionContext& context) {
  const bool lock = w.take("LOCK");
  if (!lock && !w.take("ALGORITHM")) return false;
  const std::string word = lowered(option_value(w));
  if (lock) {
    if (word == "shared" || word == "exclusive")
      context.warn("LOCK has no effect: clients read and write while the table changes");
    else if (word != "none" && word != "default")
      return bad_definition("LOCK is one of DEFAULT, NONE, SHARED and EXCLUSIVE");
  } else if (word == "instant" || word == "nocopy") {
    context.algorithm = word == "instant" ? Algorithm::instant : Algorithm::nocopy;
  } else if (word != "default" && word != "inplace" && word != "copy") {
    return bad_definition("ALGORITHM is one of DEFAULT, INSTANT, NOCOPY, INPLACE and COPY");
  }
  return true;
}

}  // namespace ndb::sql
