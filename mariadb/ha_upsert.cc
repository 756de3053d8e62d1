// How the handler knows, before it sends a new row, whether IGNORE, REPLACE or ON DUPLICATE KEY UPDATE applies to it.
#include "ha_ndb.h"
#include "shortcuts.h"

namespace ndb::mariadb {

using Probe = ndb::handler::ConflictProbe;

// For a duplicate, it sets duplicate_key_ to the key that InnoDB would name.
ha_ndb::Fate ha_ndb::known_fate(const Probe::ValueOf& row) {
  Fate fate = Fate::accepted;
  for (uint k = 0; k < table->s->keys; k++) {
    const Binding::BoundKey& key = binding_->key(k);
    if (!key.primary && key.unique < 0) continue;
    const Probe::State state = probe_->state_of(key.primary ? Probe::kPrimary : key.unique, row);
    if (state == Probe::State::unknown) return Fate::unknown;
    if (state == Probe::State::taken) return duplicate_key_ = k, Fate::duplicate;
    if (state == Probe::State::seen_free) fate = Fate::unknown;
  }
  return fate;
}

Probe* ha_ndb::conflict_probe() {
  THD* thd = ha_thd();
  ndb::handler::Transaction& x = session_->transaction();
  const bool ignores = thd->lex->duplicates == DUP_ERROR;
  if (!allows(thd, Shortcut::foreseen_conflict) || !x.options().lock_wait || definition().alteration.target ||
      !definition().checks.empty() || (ignores && !in_bulk_))
    return nullptr;
  if (probe_ == nullptr) probe_ = std::make_unique<Probe>(x, cluster_table(), ignores);
  return probe_.get();
}

Result<ha_ndb::Fate> ha_ndb::foresee_fate(Bytes image, const RowNumber& number) {
  constexpr std::size_t kRowsProbedTogether = 1024;
  THD* thd = ha_thd();
  const bool ignores = thd->lex->duplicates == DUP_ERROR, is_first = probe_ == nullptr;
  if (conflict_probe() == nullptr) return Fate::unknown;
  if (is_first && in_bulk_ && may_report_later()) next_inserts_ = std::make_unique<NextInserts>(*binding_);
  // Only a race or an old block can give the generated number to another row. The first row finds out about the block.
  const auto value_of = [&](Bytes of, bool generated, std::uint16_t c) {
    const meta::Column& column = definition().columns[c];
    const bool is_new = column.hidden || (column.auto_increment && generated && !is_first);
    return is_new ? store::Value() : cluster_table().shape().get(of, c);
  };
  const Probe::ValueOf row = std::bind_front(value_of, image, number.generated);
  Fate fate = known_fate(row);
  if (fate == Fate::unknown) {
    probe_->drop_added();
    probe_->add(row);
    for (const Step& next : waiting_) probe_->add(std::bind_front(value_of, Bytes(next.image), next.number.generated));
    // The first row goes alone, so two statements with the same rows take turns instead of meeting in a deadlock.
    if (next_inserts_ != nullptr && !is_first) {
      const auto add = [&](const Probe::ValueOf& next) {
        return probe_->add(next), probe_->added() < kRowsProbedTogether;
      };
      if (Failure f = next_inserts_->preview(add)) return f;
    }
    if (ignores && probe_->added() == 1) return fate;  // an insert finds out as quickly
    if (Failure f = session_->attempt([&] { return probe_->lock_added(); })) return f;
    fate = known_fate(row);
  }
  const bool may_be_left_out =
      thd->lex->ignore && !definition().foreign.empty() &&
      (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0 &&
      !(ignores && probe_->has_parents([&](std::uint16_t c) { return cluster_table().shape().get(image, c); }));
  return fate == Fate::accepted && may_be_left_out ? Fate::unknown : fate;
}

}  // namespace ndb::mariadb
