// Says what has become of a table, by the events of the journal. A table keeps its id when it is renamed. TRUNCATE, a
// rebuild and the copy of an ALTER TABLE give its place to a table with a new id, and a copy also has a new identity.
#pragma once
#include <map>
#include <optional>

#include "base/text.h"
#include "meta/journal.h"
#include "meta/names.h"

namespace ndb::meta {

// An event that creates, replaces or drops a table, or changes its name or identity, without the definitions.
struct LineageStep {
  std::uint64_t event = 0;
  Version version = 0;
  TableId before = 0, after = 0;       // 0: there is no table
  std::uint64_t identity = 0;          // before the event
  std::string old_name{}, new_name{};  // full ones, in lower case
  bool may_return = false;             // where its source has no events, ndb-apply drops a table to create it anew

  static std::optional<LineageStep> of(const SchemaEvent& e) {
    LineageStep step{.event = e.number, .version = e.version};
    if (e.before) {
      step.before = e.before->id;
      step.identity = e.before.identity.table;
      step.old_name = lowered(full_name(*e.before.table));
    }
    if (e.after) {
      step.after = e.after->id;
      step.new_name = lowered(full_name(*e.after.table));
    }
    const bool keeps_place = step.before == step.after && step.old_name == step.new_name;
    if (keeps_place && step.identity == e.after.identity.table) return std::nullopt;
    step.may_return = e.origin.cluster != 0 && e.origin.event == 0;
    return step;
  }
};

inline void encode(Writer& w, const LineageStep& step) {
  w.u64(step.event);
  w.u64(step.version);
  w.u32(step.before);
  w.u32(step.after);
  w.u64(step.identity);
  w.bytes32(step.old_name);
  w.bytes32(step.new_name);
  w.u8(step.may_return ? 1 : 0);
}

inline void decode(Reader& r, LineageStep* step) {
  *step = {r.u64(), r.u64(), r.u32(), r.u32(), r.u64(), std::string(r.bytes32()), std::string(r.bytes32())};
  step->may_return = r.u8() != 0;
}

class Lineage {
 public:
  // Both ignore an event unless it follows all that they have noted.
  void note(const SchemaEvent& e) {
    if (const auto step = LineageStep::of(e)) note(*step);
  }

  void note(const LineageStep& step) {
    if (step.event <= last_event_) return;
    last_event_ = step.event;
    if (std::exchange(version_, step.version) != step.version) just_dropped_.clear();
    if (step.before != 0) note_departure(step);
    if (step.after == 0) return;
    if (step.before != 0 && !step.old_name.ends_with(kCopySuffix)) return;
    if (const auto old = awaited_.extract(step.new_name)) successors_[old.mapped()] = step.after;
    if (const auto old = just_dropped_.extract(step.new_name)) successors_[old.mapped()] = step.after;
  }

  // Which table was meant by an identity that none has now, and by a full name. `namesake`: the table that has that
  // name now, or 0. The result may have been replaced or dropped since; 0: the events do not tell.
  TableId trace(std::uint64_t identity, const std::string& name, TableId namesake) const {
    if (knows(identity)) return last_identified_.at(identity);
    if (namesake != 0) return namesake;
    const auto named = last_named_.find(lowered(name));
    return named != last_named_.end() ? named->second : 0;
  }
  bool knows(std::uint64_t identity) const { return last_identified_.contains(identity); }

  // The last table in the place of this one. It may have been dropped.
  TableId latest(TableId table) const {
    for (std::size_t steps = successors_.size(); steps > 0 && successors_.contains(table); steps--)
      table = successors_.at(table);
    return table;
  }

  enum class Drop : std::uint8_t { unknown, for_good, may_return };
  Drop drop_of(TableId table) const { return drops_.contains(table) ? drops_.at(table) : Drop::unknown; }

 private:
  void note_departure(const LineageStep& step) {
    last_named_[step.old_name] = last_identified_[step.identity] = step.before;
    if (step.after == 0) {
      drops_[step.before] = step.may_return ? Drop::may_return : Drop::for_good;
      (step.may_return ? awaited_ : just_dropped_)[step.old_name] = step.before;
    } else if (step.after != step.before) {
      successors_[step.before] = step.after;
    }
  }

  std::map<TableId, TableId> successors_;
  std::map<TableId, Drop> drops_;
  std::map<std::uint64_t, TableId> last_identified_;
  std::map<std::string, TableId> last_named_;
  std::map<std::string, TableId> just_dropped_, awaited_;  // the first: by the entry `version_`
  Version version_ = 0;
  std::uint64_t last_event_ = 0;
};

}  // namespace ndb::meta
