#include "printer.h"

#include <iterator>

#include "base/text.h"
#include "load/json_rows.h"
#include "load/tsv.h"
#include "meta/declared.h"
#include "replay/event_line.h"
#include "text/table.h"

namespace ndb::changes {

using feed::Operation;

namespace {
constexpr const char* kOperations[] = {"insert", "update", "delete", "table", "drop"};

void put_column_names(const meta::Table& t, std::string* line) {
  for (const std::string& name : t.names(declared_columns(t))) loading::put_tsv(&(*line += '\t'), name);
}
}  // namespace

void Printer::set_numbering(meta::Numbering n) {
  numbering_ = n == meta::Numbering{} ? "" : fmt::format(R"(,"increment":{},"offset":{})", n.increment, n.offset);
}

void Printer::start(const meta::Catalog& now, const feed::Batch& first, const std::vector<std::string>& tables,
                    const std::map<std::string, Epoch>& positions) {
  const Epoch after = marked_ = first.after;
  has_events_ = first.has_events;
  const std::uint64_t cluster = now.cluster_id;
  std::vector<std::string> follows, epochs, names;
  for (const auto& [id, t] : now.tables) {
    if (has_events_ && t->owner == 0) names.push_back(t->name);
  }
  for (const auto& [source, epoch] : positions) {
    follows.push_back(source);
    epochs.push_back(std::to_string(epoch));
  }
  const auto member = [](const std::string& name, const std::vector<std::string>& texts) {
    std::string json;
    for (const std::string& text : texts)
      loading::put_json(&(json += json.empty() ? ",\"" + name + "\":[" : ","), text);
    return json.empty() ? json : json + "]";
  };
  out_ += json_ ? fmt::format(R"({{"operation":"start","epoch":{},"cluster":"{}","format_version":1{}}})", after,
                              hex(cluster),
                              member("tables", tables) + member("follows", follows) + member("positions", epochs) +
                                  member("names", names) + numbering_ + (has_events_ ? R"(,"definitions":true)" : ""))
                : fmt::format("start\t{}\t{}", after, hex(cluster));
  out_ += '\n';
}

void Printer::end_of_epoch(Epoch epoch) {
  marked_ = epoch;
  out_ += json_ ? fmt::format(R"({{"operation":"epoch","epoch":{},"time_ms":{},"durable":{}{}}})", epoch, time_ms_,
                              durable_, numbering_)
                : fmt::format("epoch\t{}\t{}\t{}", epoch, time_ms_, durable_);
  out_ += '\n';
  output_.put(std::exchange(out_, {}));
  output_.flush();
}

void Printer::event(const feed::Event& e) {
  if (json_) {
    out_ += apply::write_event(e);
  } else {
    out_ += fmt::format("definition\t{}\t{}\t{}\t{}\t", e.epoch, e.number, apply::change_of(e), apply::object_of(e));
    loading::put_tsv(&out_, apply::name_in(e));
    if (e.after) put_column_names(*e.after.table, &out_);
  }
  out_ += '\n';
}

void Printer::databases(const meta::Databases& now, Epoch epoch) {
  for (const meta::Database& d : databases_.all()) {
    if (now.find(d.name) == nullptr) database_line("drop_database", d, epoch);
  }
  for (const meta::Database& d : now.all()) {
    const meta::Database* before = databases_.find(d.name);
    if (before == nullptr || before->collation != d.collation) database_line("database", d, epoch);
  }
  databases_ = now;
}

void Printer::database_line(const char* operation, const meta::Database& d, Epoch epoch) {
  if (json_) {
    out_ += fmt::format(R"({{"operation":"{}","epoch":{},"database":)", operation, epoch);
    text::quote_json(&out_, d.name);
    out_ += fmt::format(R"(,"collation":"{}"}})", name_of(d.collation));
  } else {
    loading::put_tsv(&(out_ += fmt::format("{}\t{}\t", operation, epoch)), d.name);
    out_ += fmt::format("\t{}", name_of(d.collation));
  }
  out_ += '\n';
}

void Printer::begin_line(const feed::Change& c) {
  const char* operation = kOperations[static_cast<int>(c.operation)];
  if (json_) {
    fmt::format_to(std::back_inserter(out_), R"({{"operation":"{}","epoch":{},"table":)", operation, c.epoch);
    text::quote_json(&out_, c.table->definition->name);
  } else {
    fmt::format_to(std::back_inserter(out_), "{}\t{}\t", operation, c.epoch);
    loading::put_tsv(&out_, c.table->definition->name);
  }
}

void Printer::schema_change(const feed::Change& c) {
  const meta::Table& t = *c.table->definition;
  out_ += fmt::format("{}{}", json_ ? R"(,"id":)" : "\t", t.id);
  if (c.operation == Operation::drop) return;
  if (json_) {
    const auto definition = [](const meta::Table& version) {
      text::Json j;
      text::write_definition(j.object().member("name", version.name), version);
      return j.end_object().text();
    };
    out_ += R"(,"definition":)" + definition(t);
    if (t.former) out_ += fmt::format(R"(,"former_id":{},"former":{})", t.former->id, definition(*t.former));
  } else {
    put_column_names(t, &out_);
  }
}

Failure Printer::change(const feed::Change& c, bool current) {
  if (c.repeated || (c.table->shadowed && !has_events_)) return {};
  const meta::Table& t = *c.table->definition;
  if (c.operation >= Operation::define) last_lines_ = nullptr, row_lines_.erase(t.id);
  if (c.operation >= Operation::define && has_events_) return {};
  const bool like_the_last = has_events_ || (last_lines_ != nullptr && last_lines_->is_for(*c.table));
  TableId same = t.id;
  TableId& newest = like_the_last ? same : newest_[t.name];
  if (c.operation == Operation::define) newest = t.id;
  if (t.id != newest) return {};  // a last write to a table that was truncated meanwhile
  if (t.owner != 0 && c.operation >= Operation::define) return {};  // all side tables have the same columns
  // The rows before a rebuild have to be applied before it.
  if (c.operation == Operation::define && t.since > marked_) end_of_epoch(t.since);
  const bool had_row = c.operation == Operation::update || c.operation == Operation::remove;
  if (before_ && had_row && c.before.empty() && t.owner == 0) {
    return {
        Error::no_feed,
        fmt::format(
            "a change in epoch {} lacks the old row; 'ndb-config set FeedBeforeImages=1' records old rows from now on",
            c.epoch)};
  }
  if (c.operation < Operation::define) {
    row(c);
    return {};
  }
  begin_line(c);
  schema_change(c);
  if (json_ && current) out_ += fmt::format(R"(,"current":{})", durable_);
  out_ += json_ ? "}\n" : "\n";
  return {};
}

void Printer::row(const feed::Change& c) {
  if (last_lines_ == nullptr || !last_lines_->is_for(*c.table)) {
    std::optional<RowLines>& lines = row_lines_[c.table->definition->id];
    if (!lines || !lines->is_for(*c.table)) lines.emplace(*c.table, json_, before_);
    last_lines_ = &*lines;
  }
  if (!out_.empty()) output_.put(std::exchange(out_, {}));
  last_lines_->put(c, output_);
  output_.flush_if_large();
}

}  // namespace ndb::changes
