#include "replay/pipeline.h"

#include <charconv>

#include "admin/schema.h"
#include "objects/table_triggers.h"
#include "os/waiting.h"
#include "replay/earlier_row.h"
#include "replay/event_line.h"
#include "replay/object_table.h"
#include "meta/server_image.h"

namespace ndb::apply {

Pipeline::Pipeline(admin::Client& tool, client::Cluster& cluster, client::ClientOptions options, follow::Options rules)
    : tool_(tool), cluster_(cluster), rules_(rules), machine_(std::move(options)), host_(admin::loop_host()(machine_)) {
  host_->pump(0);
}

follow::Counts Pipeline::counts() const {
  const follow::Counts now = applier_ ? applier_->counts() : follow::Counts{};
  return {earlier_.rows + now.rows, earlier_.conflicts + now.conflicts, earlier_.split + now.split};
}

Failure Pipeline::take(const Line& line) {
  const Bytes operation = line.operation;
  if (operation == "start") return start(line);
  if (!applier_) return {Error::bad_message, "the input does not begin with the first line of ndb-changes"};
  const bool is_row = operation == "insert" || operation == "update" || operation == "delete";
  if (!is_row && operation != "epoch") return take_event(line);
  if (Failure f = numbers_ && !is_row ? numbers_->end_epoch(line) : Failure{}) return f;
  if (line.epoch == 0) return {Error::bad_message, "it has no epoch"};
  if ((line.applied && rules_.two_way) || !applier_->needs(line.epoch)) return {};
  if (Failure f = applier_->busy() ? run() : applier_->failure()) return f;
  if (is_row) return take_row(line);
  applier_->end_epoch(line.epoch, line.time_ms, line.durable);
  return {};
}

Failure Pipeline::start(const Line& line) {
  follow::Source source{.after = line.epoch, .has_events = line.has_events, .chosen = line.tables, .names = line.names};
  std::from_chars(line.cluster.data(), line.cluster.data() + line.cluster.size(), source.cluster, 16);
  if (line.cluster != hex(source.cluster)) return {Error::bad_message, "it names no cluster"};
  for (std::size_t i = 0; i < line.follows.size(); i++) {
    source.positions[line.follows[i]] =
        i < line.positions.size() ? std::strtoull(line.positions[i].c_str(), nullptr, 10) : UINT64_MAX;
  }
  if (Failure f = commit(false)) return f;
  earlier_ = counts();
  if (applier_) applier_->close(machine_);  // an earlier ndb-changes may have ended within an epoch
  applier_.emplace(rules_, std::move(source));
  has_events_ = line.has_events;
  tables_.clear();
  if (rules_.two_way) numbers_.emplace(tool_, cluster_, line);
  return run();
}

Failure Pipeline::take_event(const Line& line) {
  const Bytes operation = line.operation;
  if (!has_events_ && operation == "drop_database") return {};
  if (has_events_ ? operation != "definition" : operation != "table" && operation != "drop" && operation != "database")
    return {Error::bad_message, fmt::format("the operation '{}' is not known", operation)};
  auto event = parse_event(line);
  if (!event) return event.failure();
  if (Failure f = numbers_ && event->newest ? admit_in_both_directions(*event->newest.table) : Failure{}) return f;
  tables_.clear();
  may_change_triggers_ = true;
  applier_->take(std::move(*event));
  return applier_->failure();
}

// In a conflict, the losing write may delete parts of the winning long value. A sequence has one counter for both
// sides.
Failure Pipeline::admit_in_both_directions(const meta::Table& t) {
  const bool has_long_values = std::ranges::any_of(t.columns, meta::is_long, &meta::Column::type);
  if (t.database != "mysql" && (has_long_values || schema::is_sequence(t))) {
    const std::string rule = fmt::format("table '{}' {}, so only one cluster may write to it", t.name,
                                         has_long_values ? "has long values" : "is a sequence");
    if (!rules_.accepts_losses) return {Error::not_supported, rule + "; if that is so, give --accept-losses"};
    tool_.note("warning: " + rule);
  }
  return numbers_->admit(t);
}

Failure Pipeline::Table::begin() {
  loading::RowOptions options{.takes_stored_values = true};
  if (Failure f = keys.begin(std::make_shared<meta::Table>(follow::key_table(*route->layout)), options)) return f;
  if (route->layout->added != 0) {
    options.encode = [this, layout = route->layout](std::span<const store::Value> values, Writer& image) {
      return encode_as_written(*layout, rows.shape(), values, image);
    };
  }
  return rows.begin(route->layout, options);
}

Failure Pipeline::take_row(const Line& line) {
  auto table = tables_.find(line.table);
  if (table == tables_.end()) {
    const auto route = applier_->route(line.table);
    if (!route) return route.failure();
    table = tables_.emplace(line.table, Table{*route}).first;
    if (Failure f = *route ? table->second.begin() : Failure{}) return f;
  }
  auto& [route, rows, keys] = table->second;
  if (!route) return {};
  if (line.table == restore::kObjectsTable && line.row.find("\"TRIGGER\"") != Bytes::npos) may_change_triggers_ = true;
  const bool removes = line.operation == "delete";
  loading::RowBuilder& builder = removes ? keys : rows;
  std::size_t consumed = 0;
  if (reader_.next(removes ? line.key : line.row, true, &record_, &consumed) != loading::RecordReader::State::record)
    return {Error::bad_message, removes ? "it has no key" : "it has no row"};
  std::string why;
  const Bytes built = builder.build(record_, &why);
  if (!why.empty()) return {Error::bad_row_image, fmt::format("table '{}': {}", line.table, why)};
  store::KeyBuffer buffer;
  applier_->add({route, std::string(builder.shape().key_of(built, buffer)), std::string(removes ? Bytes() : built),
                 std::string(rules_.two_way ? line.key : Bytes())});
  if (numbers_ && line.operation == "insert") numbers_->note_insert(*route->layout);
  return {};
}

Failure Pipeline::commit(bool durable) {
  if (!applier_ || applier_->failure()) return {};
  applier_->commit(durable);
  if (Failure f = run()) return f;
  if (may_change_triggers_ && applier_->rows_waiting() == 0)
    may_change_triggers_ = is_temporary(objects::note_stored_triggers(cluster_).error);  // SQL servers do it, too
  return {};
}

Failure Pipeline::run() {
  const os::Waiting waiting("for the target cluster; 'ndb-mgm why' says whether it serves");
  while (true) {
    while (const client::RequestResult* r = machine_.take()) applier_->answered(*r);
    applier_->act(host_->now(), machine_);
    for (const std::string& note : applier_->take_notes()) tool_.note(note);
    if (const follow::Order* order = applier_->failure() ? nullptr : applier_->order()) {
      const Result<Version> outcome = carry_out(*order);
      applier_->order_done(host_->now(), outcome);
    } else if (machine_.wants_flush()) {
      host_->kick();
      if (!applier_->busy()) return applier_->failure();
    } else if (applier_->busy()) {
      host_->pump(client::FeedReader::kPoll);
      os::Waiting::look();
    } else {
      return applier_->failure();
    }
  }
}

Result<Version> Pipeline::carry_out(const follow::Order& order) {
  // A binary log here must have the rows and objects before the order, too.
  if (Failure f = cluster_.wait_for_record(limits::kClientDeadline)) return f;
  Result<Version> outcome = Version{0};
  const Failure failure = executor_.get().in_turn([&] {
    const auto reply = tool_.change(order.command, order.keys, {}, order.bulk);
    return outcome = reply ? admin::await_redefinition(tool_, *reply) : reply.failure();
  });
  return failure ? Result<Version>(failure) : outcome;
}

}  // namespace ndb::apply
