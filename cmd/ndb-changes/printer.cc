#include "printer.h"

#include <cstdio>
#include <iterator>

#include "base/text.h"
#include "load/json_rows.h"
#include "store/text.h"
#include "load/tsv.h"
#include "store/long_value.h"
#include "text/table.h"

namespace ndb::changes {

using feed::Operation;

namespace {
constexpr std::size_t kWriteBytes = 64u << 10;
constexpr const char* kOperations[] = {"insert", "update", "delete", "table", "drop"};
}  // namespace

void Printer::write() {
  if (std::ferror(stdout) == 0)  // no epoch line may follow a hole
    std::fwrite(out_.data(), 1, out_.size(), stdout);
  out_.clear();
}

void Printer::set_numbering(meta::Numbering n) {
  numbering_ = n == meta::Numbering{} ? "" : fmt::format(R"(,"increment":{},"offset":{})", n.increment, n.offset);
}

void Printer::start(std::uint64_t cluster, Epoch after, const std::vector<std::string>& tables,
                    const std::map<std::string, Epoch>& positions) {
  marked_ = after;
  std::vector<std::string> follows, epochs;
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
  out_ += json_ ? fmt::format(
                      R"({{"operation":"start","epoch":{},"cluster":"{}","format_version":1{}}})", after, hex(cluster),
                      member("tables", tables) + member("follows", follows) + member("positions", epochs) + numbering_)
                : fmt::format("start\t{}\t{}", after, hex(cluster));
  out_ += '\n';
}

void Printer::end_of_epoch(Epoch epoch) {
  marked_ = epoch;
  out_ += json_ ? fmt::format(R"({{"operation":"epoch","epoch":{},"time_ms":{},"durable":{}{}}})", epoch, time_ms_,
                              durable_, numbering_)
                : fmt::format("epoch\t{}\t{}\t{}", epoch, time_ms_, durable_);
  out_ += '\n';
  write();
  std::fflush(stdout);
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
    for (const meta::Column& column : t.columns) loading::put_tsv(&(out_ += '\t'), column.name);
  }
}

Failure Printer::change(const feed::Change& c, bool current) {
  if (c.repeated || c.table->shadowed) return {};
  const meta::Table& t = *c.table->definition;
  TableId& newest = newest_[t.name];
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
  begin_line(c);
  if (c.operation >= Operation::define) {
    schema_change(c);
    if (json_ && current) out_ += fmt::format(R"(,"current":{})", durable_);
  } else {
    out_ += json_ ? R"(,"transaction":")" : "\t";
    fmt::format_to(std::back_inserter(out_), "{:016x}.{}", c.txn.session, c.txn.number);
    if (json_) out_ += c.applied ? R"(","applied":true)" : "\"";
    put_key(c);
    put_row(R"(,"row":{)", *c.table, c.after);
    if (before_) put_row(R"(,"before":{)", *c.table, c.before);
  }
  out_ += json_ ? "}\n" : "\n";
  if (out_.size() >= kWriteBytes) write();
  return {};
}

void Printer::put_key(const feed::Change& c) {
  const meta::Table& t = *c.table->definition;
  store::KeyBuffer buffer;
  Bytes key = c.key(buffer);
  if (json_) out_ += R"(,"key":{)";
  for (const std::uint16_t i : t.primary_key)
    put_value(t.columns[i], c.table->shape.next_of_key(key, i), i == t.primary_key[0]);
  if (json_) out_ += '}';
}

void Printer::put_row(const char* name, const feed::Table& t, Bytes image) {
  if (json_ && image.empty()) return;
  if (json_) out_ += name;
  for (std::uint16_t i = 0; i < t.shape.columns(); i++) {
    put_value(t.definition->columns[i], image.empty() ? store::Value::null() : t.shape.get(image, i), i == 0);
  }
  if (json_) out_ += '}';
}

void Printer::put_value(const meta::Column& column, const store::Value& v, bool first) {
  if (json_) {
    if (!first) out_ += ',';
    text::quote_json(&out_, column.name);
  }
  out_ += json_ ? ':' : '\t';
  if (v.is_null()) {
    out_ += json_ ? "null" : loading::kTsvNull;
  } else if (v.reference) {
    const store::LongValue value = *store::LongValue::of(v.bytes);
    fmt::format_to(std::back_inserter(out_), R"({{"long_value":"{} {} {}"}})", value.id, value.bytes, value.checksum);
  } else if (column.type <= meta::Type::float64 || column.type == meta::Type::year || column.type == meta::Type::bit) {
    store::value_to_text(column, v, &out_);
  } else {
    text_.clear();
    is_binary(column.type) ? store::put_hex(v.bytes, &text_) : store::value_to_text(column, v, &text_);
    json_ ? loading::put_json(&out_, text_) : loading::put_tsv(&out_, text_);
  }
}

}  // namespace ndb::changes
