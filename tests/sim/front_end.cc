#include "front_end.h"

#include "handler/row_source.h"

namespace ndb::simtest {
namespace {

RowStatement::Row numbers_of(const client::Table& table, Bytes image) {
  RowStatement::Row row;
  for (std::uint16_t column = 0; column < static_cast<std::uint16_t>(table.shape().columns()); column++) {
    const store::Value value = table.shape().get(image, column);
    row.push_back(value.is_null() ? 0 : value.i);
  }
  return row;
}

// The error of a row with several faults may name any of them, but its first duplicate key is certain.
std::string described(const handler::Refusal& refusal) {
  const std::uint64_t row = refusal.write.origin.row;
  if (refusal.duplicate_key) return fmt::format("row {} duplicates key {}", row, *refusal.duplicate_key);
  return fmt::format("row {} {}", row, error_info(refusal.failure.error).name);
}

class StatementRun {
 public:
  using Outcome = Result<handler::Verdict>;
  using Verb = RowStatement::Verb;

  StatementRun(FrontEnd& front, const client::Table& table, const RowStatement& statement, bool buffers)
      : front_(front), table_(table), statement_(statement), writer_(front.buffer, table, {}) {
    const bool ignores = statement.on_conflict == handler::OnConflict::ignore;
    const bool needs_verdicts = statement.verb <= Verb::upsert && statement.returns_rows;
    writer_.set_policy(
        {.on_conflict = statement.verb == Verb::upsert ? handler::OnConflict::replace : statement.on_conflict,
         .skips_orphans = ignores,
         .inserts_many = statement.verb <= Verb::load,
         .batches = buffers,
         .late_inserts = buffers && !needs_verdicts,
         .late_changes = buffers && !ignores && !needs_verdicts,
         .probes = buffers,
         .sure_inserts = buffers && needs_verdicts});
    for (const RowStatement::Row& row : statement.rows) rows_.push_back({image_of(table, row), {rows_.size() + 1}});
  }

  Outcome write_rows() {
    for (; present_ < rows_.size(); present_++) {
      front_.before_row(present_ + 1);
      Outcome outcome = write_row();
      if (has_ended(outcome)) return outcome;
    }
    if (!loader_.has_pending_rows()) return handler::Verdict();
    Outcome outcome = loader_.finish();
    for (const handler::Refusal& refusal : loader_.take_skipped()) {
      warnings_ += described(refusal) + ", ";
      affected_--;
    }
    affected_ += loader_.take_replaced_rows();
    return outcome;
  }
  std::string answer() const { return fmt::format("{}{} rows", warnings_, affected_); }
  bool is_sure() const { return writer_.policy().sure_inserts; }
  static bool has_ended(const Outcome& outcome) { return !outcome || outcome->has_value(); }

 private:
  Outcome write_row() {
    constexpr std::size_t kLoadedTogether = 5;
    const handler::NewRow& row = rows_[present_];
    if (statement_.verb == Verb::load && loader_.takes(row)) {
      loader_.add(row);
      affected_++;
      return row.origin.row % kLoadedTogether == 0 ? loader_.send() : handler::Verdict();
    }
    if (statement_.verb <= Verb::load) return insert(row);
    const Result<std::string> old = lock_row(handler::kPrimaryKeyId, row.image);
    if (!old) return old.failure();
    if (old->empty()) return handler::Verdict();
    return statement_.verb == Verb::update ? update(*old, stepped(*old)) : remove(*old);
  }

  Outcome insert(const handler::NewRow& row) {
    Outcome outcome = writer_.insert(row, [this](const handler::RowWriter::EachRow& each) {
      for (const handler::NewRow& later : std::span(rows_).subspan(present_ + 1)) each(writer_.keys_of(later));
      return Failure{};
    });
    const handler::Verdict refusal = outcome.value_or();
    if (!refusal) affected_++;
    if (!refusal || writer_.policy().on_conflict == handler::OnConflict::fail) return outcome;
    if (writer_.policy().on_conflict == handler::OnConflict::ignore) {
      warnings_ += described(*refusal) + ", ";
      return handler::Verdict();
    }
    const std::optional<handler::KeyId> key = refusal->duplicate_key;
    return key ? resolve(row, *key) : outcome;
  }

  Outcome resolve(const handler::NewRow& row, handler::KeyId key) {
    const Result<std::string> old = lock_row(key, row.image);
    if (!old) return old.failure();
    if (old->empty()) return {Error::internal, "a duplicate key has no row"};
    if (statement_.verb == Verb::upsert) return update(*old, stepped(*old));
    if (key == table_.unique().size() && table_.definition().children.empty()) {
      affected_++;
      return update(*old, row.image);
    }
    Outcome removed = remove(*old);
    return has_ended(removed) ? removed : insert(row);
  }

  Outcome update(Bytes before, Bytes after) {
    if (before == after) return handler::Verdict();
    affected_++;
    return writer_.update(before, after, rows_[present_].origin);
  }

  Outcome remove(Bytes before) {
    affected_++;
    if (statement_.verb != Verb::remove) return writer_.remove(before, rows_[present_].origin);
    return writer_.remove(before, rows_[present_].origin, [this](const handler::EachImage& each) {
      for (const handler::NewRow& later : std::span(rows_).subspan(present_ + 1)) each(later.image);
    });
  }

  std::string stepped(Bytes image) const {
    RowStatement::Row row = numbers_of(table_, image);
    row.at(statement_.column) = std::max<std::int64_t>(row.at(statement_.column) + statement_.step, 1);
    return image_of(table_, row);
  }

  // The keys of an update or delete are locked together, or each read would end the batch.
  Failure lock_listed_keys() {
    if (statement_.verb <= Verb::load || present_ != 0 || !writer_.policy().batches) return {};
    std::vector<std::string> keys;
    keys.reserve(rows_.size());
    store::KeyBuffer buffer;
    for (const handler::NewRow& row : rows_) keys.emplace_back(table_.shape().key_of(row.image, buffer));
    return front_.x.locks().lock(table_, std::vector<Bytes>(keys.begin(), keys.end()), locking(),
                                 [](std::size_t, Bytes) {});
  }

  handler::Locking locking() const { return {.lock = client::Lock::exclusive, .recalls = writer_.policy().batches}; }

  // The one that shares this key with the image. Empty: there is none.
  Result<std::string> lock_row(handler::KeyId key, Bytes image) {
    handler::RowSource source(front_.x, table_, locking());
    const Failure failure = front_.buffer.attempt([&] {
      if (Failure listed = lock_listed_keys()) return listed;
      store::KeyBuffer buffer;
      if (key == handler::kPrimaryKeyId) return source.by_key(table_.shape().key_of(image, buffer));
      return source.by_unique(key - 1, unique_values(table_, key - 1, image).value_or(std::vector<store::Value>()));
    });
    if (failure) return failure;
    if (source.at_end()) return std::string();
    writer_.table().will_change(source.image());
    return std::string(source.image());
  }

  FrontEnd& front_;
  const client::Table& table_;
  const RowStatement& statement_;
  handler::RowWriter writer_;
  handler::Loader loader_{writer_};
  std::vector<handler::NewRow> rows_;
  std::size_t present_ = 0;
  std::uint64_t affected_ = 0;
  std::string warnings_;
};

}  // namespace

std::string image_of(const client::Table& table, const RowStatement::Row& row) {
  std::vector<store::Value> values(table.shape().columns());
  for (std::size_t column = 0; column < row.size(); column++) {
    if (row[column] != 0) values.at(column) = store::Value::of_int(row[column]);
  }
  Writer image;
  NDB_CHECK(table.shape().encode(values, image) == Error::ok);
  return std::string(image.view());
}

FrontEnd::FrontEnd(client::Cluster& cluster, bool buffers) : buffer(x, [] { return 10 * kSecond; }), buffers_(buffers) {
  x.attach(cluster);
  x.set_options({client::Isolation::repeatable_read, 5 * kSecond});
}

Result<std::string> FrontEnd::run(const client::Table& table, const RowStatement& statement, bool commits) {
  buffer.begin_statement(commits);
  StatementRun run(*this, table, statement, buffers_);
  StatementRun::Outcome outcome = run.write_rows();
  if (!StatementRun::has_ended(outcome)) {
    if (Failure failure = commits ? commit_for_sure() : buffer.end_statement()) outcome = std::move(failure);
  }
  if (run.is_sure() && buffer.culprit()) return {Error::internal, "a sure insert was refused"};
  const handler::Verdict refusal = outcome ? *outcome : buffer.culprit();
  if (refusal && !commits) buffer.roll_back_statement();
  const Failure failure = refusal ? Failure{} : buffer.explain(outcome.failure());
  if (failure || commits) buffer.end_transaction();
  if (failure) return failure;
  return refusal ? described(*refusal) : run.answer();
}

Failure FrontEnd::commit_for_sure() {
  Failure failure = buffer.commit(false);
  for (int questions = 0; failure.error == Error::outcome_unknown && questions < 10; questions++) {
    const Result<bool> committed = x.client().outcome();
    if (committed) failure = {*committed ? Error::ok : Error::node_failure, {}};
  }
  return failure;
}

Failure FrontEnd::commit() {
  Failure failure = commit_for_sure();
  buffer.end_transaction();
  return failure;
}

Result<std::string> FrontEnd::rows_of(const client::Table& table) {
  handler::RowSource source(x, table, {.newest = true});
  std::multiset<RowStatement::Row> rows;
  Failure failure = source.scan({});
  for (; !failure && !source.at_end(); failure = source.next()) rows.insert(numbers_of(table, source.image()));
  if (failure) return failure;
  std::string text;
  for (const RowStatement::Row& row : rows) text += fmt::format("({})", fmt::join(row, " "));
  return text;
}

}  // namespace ndb::simtest
