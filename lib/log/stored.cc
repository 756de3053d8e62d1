#include "log/stored.h"

#include "base/hash.h"
#include "base/text.h"
#include "meta/entry.h"

namespace ndb::log {

namespace {

constexpr std::uint16_t kCommandEntry = 1;

// A digest counts only for the entry that it was made of: a forced quorum replaces even committed ones, and earlier
// releases leave the digests alone.
const Digest* stored_digest(const Store::State& state, const Entry& e) {
  const auto d = std::ranges::lower_bound(state.digests, e.index, {}, &Digest::index);
  return d != state.digests.end() && d->index == e.index && d->entry == block_hash(e.data) ? &*d : nullptr;
}

// Sets both catalogs, and compares with the digests.
void replay(const Store::State& state, Stored* s) {
  const std::optional<meta::Catalog> snapshot = catalog_of(state.snapshot);
  const auto c = std::make_shared<meta::Catalog>(snapshot.value_or(meta::Catalog()));
  s->expected = c;
  if (!snapshot) return;
  if (state.snapshot.present()) s->snapshot = std::make_shared<const meta::Catalog>(*snapshot);
  s->committed = state.snapshot.index;
  for (const Entry& e : state.entries) {
    meta::Entry entry;
    if (e.index <= c->version || !read_command(e, &entry)) continue;
    const Digest* stored = s->disagreement ? nullptr : stored_digest(state, e);
    if (stored == nullptr) {
      apply(c.get(), e.index, entry.command, entry.rules);
      continue;
    }
    const meta::Catalog before = *c;
    const meta::CommandResult result = apply(c.get(), e.index, entry.command, entry.rules);
    s->committed = e.index;
    if (digest_of(before, *c, result) == stored->effect) continue;
    s->disagreement = replay_disagrees(
        fmt::format("entry {} ({}) does not do what it did before", e.index, name_of(entry.command.body)));
  }
}

}  // namespace

std::optional<meta::Catalog> catalog_of(const Snapshot& snapshot) {
  meta::Catalog c;
  Reader r(snapshot.data);
  if (snapshot.present() && (!decode(r, &c) || !r.done())) return {};
  return c;
}

bool read_command(const Entry& e, meta::Entry* entry) { return e.type == kCommandEntry && decode_entry(e.data, entry); }

Failure replay_disagrees(const std::string& how) {
  return {Error::version_moved,
          fmt::format("this program misreads the metadata log: {}; nothing was changed, start the release that "
                      "has written it",
                      how)};
}

Stored look_at(const Store::State& state) {
  Stored s;
  replay(state, &s);
  const meta::Catalog& c = *s.expected;
  s.empty = state.entries.empty() && !state.snapshot.present() && state.term == 0;
  s.last_index = state.last_index();
  s.cluster = c.cluster_id;
  s.durable = c.durable_epoch;
  if (const meta::Generation* g = c.generation_of(c.generation)) s.generation = *g;
  for (const auto& [id, n] : c.nodes) {
    if (n.type == meta::NodeType::data && n.raft_id != 0 && n.raft_id == state.raft_id) s.node = id;
  }
  for (const Entry& e : state.entries) {  // it may have joined with other files since
    meta::Entry entry;
    if (s.node != 0 || !read_command(e, &entry)) continue;
    const auto* joins = std::get_if<meta::NodeJoins>(&entry.command.body);
    if (joins != nullptr && joins->raft_id == state.raft_id) s.node = joins->node;
  }
  return s;
}

}  // namespace ndb::log
