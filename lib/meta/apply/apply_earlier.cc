#include "meta/apply/apply_earlier.h"

#include "base/text.h"

namespace ndb::meta::rules {
namespace {

CommandResult move_one_table(Change& change, const Table& now, const StartReorg& x) {
  Catalog& c = change.c;
  if (auto f = schema_lock(c)) return refuse(std::move(f));
  auto planned = planned_distribution(c, now, x.drain);
  if (!planned) return refuse(planned.failure());
  if (planned->next.empty())
    return nothing_to_do(fmt::format("table \"{}\" uses all node groups as asked already", now.name));
  Table t = now;
  t.distribution = std::move(*planned);
  t.distribution.phase = Phase::prepare;
  t.distribution.steps = {{change.index, Phase::prepare}};
  const std::uint64_t id = c.next_job++;
  Job& j = c.jobs[id];
  j.id = id;
  j.state = JobState::running;
  j.phase = Phase::prepare;
  j.tables = {t.id};
  j.total = 1;
  j.table_name = t.name;
  j.drain = x.drain;
  j.resume_on_failure = x.resume_on_failure;
  j.leader_number = c.leader_number;
  j.started_s = x.now_s;
  j.rows_to_move = x.rows_to_move;
  forget_old_jobs(c);
  change.table(std::move(t));
  return done({id});
}

std::optional<CommandResult> run_as_0_1(Change& change, const CommandBody& body) {
  const Catalog& c = change.c;
  if (const auto* x = std::get_if<StartReorg>(&body); x != nullptr && x->tables.size() == 1) {
    if (const Table* t = c.table(x->tables.front())) return move_one_table(change, *t, *x);
  }
  const auto* create = std::get_if<CreateTable>(&body);
  const auto* drop = std::get_if<DropTable>(&body);
  const bool creates = create != nullptr && c.table(create->table.name) == nullptr;
  const bool drops = drop != nullptr && c.table(drop->name) != nullptr;
  if (auto f = creates || drops ? schema_lock(c) : Failure{}) return refuse(std::move(f));
  return {};
}

std::optional<CommandResult> run_as_0_4(const Change& change, const CommandBody& body) {
  Catalog after = change.c;
  Change trial{after, change.index};
  if (const auto* x = std::get_if<CreateTable>(&body)) run(trial, *x);
  if (const auto* x = std::get_if<RedefineTable>(&body)) run(trial, *x);
  for (TableId id = change.c.next_table; id < after.next_table; id++) {
    const Table* t = after.table(id);
    if (t == nullptr || t->owner == 0) continue;
    const std::string& owner = after.table(t->owner)->name;
    if (t->name == hidden_name(owner, id) && t->name != fmt::format("{:.100}${}", owner, id))
      return refuse(Error::bad_definition, "the name of a hidden table is too long");
  }
  return {};
}

}  // namespace

std::optional<CommandResult> run_earlier(Change& change, Rules rules, const CommandBody& body) {
  switch (rules) {
    case Rules::of_0_1:
      return run_as_0_1(change, body);
    case Rules::of_0_4:
      return run_as_0_4(change, body);
    case Rules::by_level:
      break;
  }
  return {};
}

}  // namespace ndb::meta::rules
