#include "sequence_row.h"

#include "connections.h"
#include "store/computed_patch.h"
#include "write_gate.h"

namespace ndb::mariadb {
namespace {

// Places in SequenceState::Numbers.
enum SequenceColumn : std::uint16_t { kReservedUntil, kMinValue, kMaxValue, kIncrement = 4, kCache, kNextValue = 8 };

// `work` ends with the commit.
Failure in_own_transaction(const std::function<Failure(client::Transaction&)>& work) {
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  WriteGate::Pass pass(servers::Space::commits);
  if (Failure failure = pass.enter(current_thd)) return failure;
  return (*cluster)->run(work);
}

// What SequenceState::draw() does, so many times. The patch is undecided if the row has other options than these, or
// would reach its bound. Empty: the step depends on the server's settings, or is huge.
std::string patch_for_draws(const SequenceState::Numbers& known, std::size_t values) {
  using store::Operator, store::expression::apply, store::expression::column, store::expression::constant;
  constexpr longlong kFactorMax = 1 << 30;
  const longlong step = known[kIncrement], cached = std::max<longlong>(known[kCache], 1);
  if (step == 0 || std::abs(step) > kFactorMax || cached > kFactorMax) return {};
  const auto is_before = [&](Bytes a, Bytes b) {
    return step > 0 ? apply(Operator::less, {a, b}) : apply(Operator::less, {b, a});
  };
  const auto is_unchanged = [&](SequenceColumn c) { return apply(Operator::equal, {column(c), constant(known[c])}); };
  const std::string next = column(kNextValue), reserved = column(kReservedUntil), jump = constant(step * cached);

  const std::string last = apply(Operator::add, {next, constant(step * static_cast<longlong>(values - 1))});
  const std::string jumps =
      apply(Operator::add, {apply(Operator::divide, {apply(Operator::subtract, {last, reserved}), jump}), constant(1)});
  const std::string raised = apply(Operator::add, {reserved, apply(Operator::multiply, {jumps, jump})});
  const std::string new_reserved = apply(Operator::choose, {is_before(last, reserved), reserved, raised});

  std::string is_plain = apply(Operator::both, {is_unchanged(kIncrement), is_unchanged(kCache)});
  is_plain = apply(Operator::both, {is_plain, is_before(next, apply(Operator::add, {reserved, constant(step)}))});
  is_plain = apply(Operator::both, {is_plain, is_before(new_reserved, column(step > 0 ? kMaxValue : kMinValue))});
  is_plain = apply(Operator::both, {is_plain, is_before(last, column(step > 0 ? kMaxValue : kMinValue))});
  const std::string zero_if_plain = apply(Operator::not_negative, {apply(Operator::subtract, {is_plain, constant(1)})});

  Writer patch;
  store::add_computed_entry(kReservedUntil, apply(Operator::add, {new_reserved, zero_if_plain}), patch);
  store::add_computed_entry(kNextValue, apply(Operator::add, {last, constant(step)}), patch);
  return std::string(patch.view());
}

}  // namespace

Result<SequenceState> SequenceRow::read() const {
  const auto cluster = connections().get();
  std::string image;
  const Result<bool> found = cluster ? (*cluster)->read(table_, key_, &image) : cluster.failure();
  return found ? decoded(image) : found.failure();
}

Failure SequenceRow::write(const SequenceState& state) const {
  return in_own_transaction([&](client::Transaction& x) {
    const Failure refused = add(x, wire::Op::write, state);
    return refused ? refused : x.commit(true);
  });
}

Failure SequenceRow::update(bool is_durable, const Change& change) const {
  return in_own_transaction([&](client::Transaction& x) -> Failure {
    std::string image;
    const Result<bool> found = x.read_key(table_, key_, &image, client::Lock::exclusive);
    auto state = found ? decoded(image) : found.failure();
    if (!state) return state.failure();
    change(*state);
    if (Failure refused = add(x, wire::Op::write, *state)) return refused;
    return x.commit(is_durable);
  });
}

Result<bool> SequenceRow::exchange(bool is_durable, const SequenceState& expected, const SequenceState& state) const {
  Failure failure = in_own_transaction([&](client::Transaction& x) {
    if (Failure refused = add(x, wire::Op::read_exclusive, expected, wire::kExpected | wire::kNoWait)) return refused;
    if (Failure refused = add(x, wire::Op::write, state)) return refused;
    return x.commit(is_durable);
  });
  if (failure && failure.error != Error::verify_failed) return failure;
  return !failure;
}

Result<std::optional<SequenceState>> SequenceRow::draw(bool is_durable, const SequenceState& known,
                                                       std::size_t values) const {
  NDB_CHECK(values > 0);
  const std::string patch = patch_for_draws(known.numbers(), values);
  if (patch.empty()) return std::optional<SequenceState>();
  std::string before;
  Failure failure = in_own_transaction([&](client::Transaction& x) {
    before.clear();
    if (Failure refused = x.add(wire::Op::read_exclusive, table_, key_)) return refused;
    if (Failure refused = x.add(wire::Op::update, table_, key_, patch)) return refused;
    return x.commit(is_durable, [&](Error, Bytes image) { before += image; });
  });
  const bool is_declined = failure.error == Error::value_out_of_range || failure.error == Error::no_such_row;
  if (failure && !is_declined) return failure;
  if (is_declined || before.empty()) return std::optional<SequenceState>();
  const Result<SequenceState> state = decoded(before);
  if (!state) return state.failure();
  return std::optional(*state);
}

Result<SequenceState> SequenceRow::decoded(Bytes image) const {
  if (image.empty()) return {Error::no_such_row, "the sequence was not created completely; drop it"};
  SequenceState::Numbers numbers{};
  for (std::size_t i = 0; i < numbers.size(); i++)
    numbers.at(i) = table_.shape().get(image, static_cast<std::uint16_t>(i)).i;
  return SequenceState(numbers, first_field_);
}

Failure SequenceRow::add(client::Transaction& x, wire::Op op, const SequenceState& state, std::uint8_t flags) const {
  std::vector<store::Value> values;
  for (const longlong number : state.numbers()) {
    const bool is_signed = table_.definition().columns[values.size()].type != meta::Type::ubigint;
    values.push_back(is_signed ? store::Value::of_int(number) : store::Value::of_uint(static_cast<ulonglong>(number)));
  }
  values.push_back(store::Value::of_bytes(key_));
  Writer image;
  if (const Error e = table_.shape().encode(values, image); e != Error::ok) return table_.shape().explain(values, e);
  return x.add(op, table_, key_, image.view(), flags);
}

}  // namespace ndb::mariadb
