#include "txn/maintenance/disk_data.h"

#include <algorithm>

#include "base/probe.h"
#include "base/text.h"

namespace ndb::txn {

namespace {
constexpr Time kPressureEvery = 20 * kMillisecond, kPressureLasts = 50 * kMillisecond;

wire::DiskReport::FileState state_of_file(const store::FilePlaces::File& f) {
  using enum wire::DiskReport::FileState;
  if (!f.open) return f.taken_count == 0 ? drained : draining;
  return f.taken.size() >= f.wanted ? ready : f.failure ? failed : creating;
}
}  // namespace

DiskData::DiskData(Context& context, Replicas& replicas, IndexBuilder& index_builder, const Persistence& persistence,
                   DeferredReads::Deliver deliver)
    : context_(context),
      replicas_(replicas),
      persistence_(persistence),
      log_(replicas.value_log()),
      deferred_(context, replicas, std::move(deliver)),
      repair_(context, replicas),
      cleaner_(context, replicas),
      pass_(context, replicas, index_builder) {
  context.deferred = &deferred_;
}

void DiskData::attach(store::DataFiles& files, const store::ValueLogOptions& options, std::uint32_t workers) {
  log_.attach(files, options);
  workers_ = workers;
}

void DiskData::catalog_changed() {
  if (!log_.attached() || (knows_files_ && objects_ == context_.catalog->disk)) return;
  objects_ = context_.catalog->disk;
  knows_files_ = true;
  std::vector<store::FileSpec> specs;
  std::set<store::SpaceId> growing;
  for (const meta::Tablespace& space : objects_.spaces()) {
    for (const meta::DataFile& file : space.files)
      specs.push_back({file.id, space.id, file.bytes / workers_ / log_.options().shrunk_by, file.closed != 0});
    if (space.can_grow()) growing.insert(space.id);
  }
  log_.set_files(specs);
  log_.set_growing(std::move(growing));
}

void DiskData::on_message(const wire::Message& m, NodeId from) {
  if (static_cast<wire::Type>(m.type) != wire::Type::disk_pressure) return repair_.on_message(m, from);
  pressure_until_ = context_.now + kPressureLasts;
  log_.set_peer_congested(true);
}

// ---- steps

void DiskData::collect() {
  NDB_CHECK(in_use());
  share_tablespaces();
  log_.collect(context_.now);
  log_.set_peer_congested(context_.now < pressure_until_);
  repair_.step();
  if (!log_.started()) return;
  cleaner_.step();
  if (log_.starved() && replicas_.versions().used_bytes() != 0) {  // old versions may hold the places
    NDB_PROBE("disk.old_versions_give_way");
    while (!context_.step_full() && replicas_.versions().give_way()) {
    }
  }
  if (!persistence_.recovered() || !context_.roles_settled) return;
  if (std::exchange(looked_in_, context_.catalog->view) != context_.catalog->view) pass_.look();
  if (cleaner_.take_sweep()) pass_.sweep();
  pass_.step();
}

void DiskData::share_tablespaces() {
  NodeMemory* node = replicas_.claim().shared();
  if (node == nullptr || !knows_files_) return;
  const std::vector<meta::Tablespace>& spaces = objects_.spaces();
  shared_bytes_.resize(std::clamp(spaces.size(), shared_bytes_.size(), node->on_disk.size()));
  for (std::size_t i = 0; i < shared_bytes_.size(); i++) {
    const std::uint64_t own = i < spaces.size() ? log_.space_bytes(spaces[i].id) : 0;
    const std::uint64_t more = own - std::exchange(shared_bytes_[i], own);  // wraps if it is less
    if (more != 0) node->on_disk[i].fetch_add(more, std::memory_order_relaxed);
    if (i < spaces.size()) log_.share(spaces[i].id, workers_, node->on_disk[i].load(std::memory_order_relaxed) - own);
  }
}

void DiskData::submit() {
  NDB_CHECK(in_use());
  share_tablespaces();
  log_.submit(context_.now);
  if (log_.congested() && context_.now >= tell_pressure_at_) tell_pressure();
  if (failed() && !std::exchange(told_failure_, true)) context_.log(env::Severity::critical, log_.failure().sentence());
  if (context_.now >= look_for_trouble_at_) tell_trouble();
}

Time DiskData::wake() const {
  NDB_CHECK(in_use());
  const bool passes = log_.started() && persistence_.recovered() && context_.roles_settled;
  return std::min({log_.wake(), repair_.wake(), cleaner_.wake(), passes ? pass_.wake() : kNever,
                   log_.congested() ? tell_pressure_at_ : kNever});
}

void DiskData::tell_pressure() {
  tell_pressure_at_ = context_.now + kPressureEvery;
  const meta::Catalog& c = *context_.catalog;
  const meta::Node* self = c.node(context_.node);
  const meta::Group* group = self == nullptr ? nullptr : c.group(self->group);
  if (group == nullptr || !persistence_.recovered()) return;
  NDB_PROBE("disk.pressure");
  for (const NodeId id : group->members) {
    const meta::Node* peer = c.node(id);
    for (WorkerId w = 0; id != context_.node && peer != nullptr && w < peer->workers; w++)
      context_.send(id, w, wire::Type::disk_pressure, std::uint8_t{0});
  }
}

// ---- reports

std::string DiskData::trouble() const {
  for (const auto& [id, f] : log_.places().files()) {
    const meta::DataFile* file = objects_.file(id);
    if (file == nullptr) continue;
    if (f.open && f.failure) return fmt::format("data file '{}' is missing: {}", file->name, f.failure.sentence());
    if (!f.open && f.live_bytes != 0 && !cleaner_.has_room_to_drain(f.space))
      return fmt::format("the rows of data file '{}' find no room in the other files of its tablespace", file->name);
  }
  return {};
}

void DiskData::tell_trouble() {
  look_for_trouble_at_ = context_.now + kSecond;
  std::string now = trouble();
  if (!now.empty() && now != told_trouble_) context_.log(env::Severity::warning, now);
  told_trouble_ = std::move(now);
}

std::vector<TableId> DiskData::unfinished_passes() const {
  std::vector<TableId> tables;
  for (const TableId id : context_.catalog->tables.with_storage_passes()) {
    const TableState* t = replicas_.table(id);
    const auto unsettled = [](const auto& r) { return r && r->rows.cold() != nullptr && r->rows.cold()->pass.wanted; };
    if (t != nullptr && std::ranges::any_of(t->replicas, unsettled)) tables.push_back(id);
    if (tables.size() > wire::DiskReport::kPassesTold) return {0};
  }
  return tables;
}

wire::DiskReport DiskData::report() const {
  wire::DiskReport r;
  if (context_.catalog->disk.spaces().empty() || !context_.roles_settled || !persistence_.recovered()) return r;
  r.version = context_.catalog->version;
  r.passes = unfinished_passes();
  const std::uint64_t segment_bytes = log_.options().segment_bytes;
  for (const auto& [id, f] : log_.places().files()) {
    if (f.listed) r.files.push_back({id, state_of_file(f), f.taken_count * segment_bytes, f.live_bytes});
  }
  for (const meta::Tablespace& space : objects_.spaces()) {
    r.spaces.push_back({space.id, log_.space_bytes(space.id), log_.percent_full(space.id),
                        log_.refuses(space.id, limits::kRowBytesMax)});
  }
  const store::ValueLog::Counters& c = log_.counters();
  r.figures = {.cache_bytes = log_.cache().budget_bytes(),
               .cache_used_bytes = log_.cache().used_bytes(),
               .unwritten_bytes = log_.unwritten_bytes(),
               .cache_hits = c.hits,
               .cache_misses = c.misses,
               .read_bytes = c.read_bytes,
               .written_bytes = c.written_bytes,
               .cleaned_segments = cleaner_.counters().segments,
               .cleaned_bytes = cleaner_.counters().moved_bytes,
               .scrubbed_bytes = cleaner_.counters().scrubbed_bytes,
               .damaged_rows = c.damaged_rows,
               .repaired_rows = repair_.repaired()};
  r.trouble = told_trouble_;
  return r;
}

}  // namespace ndb::txn
