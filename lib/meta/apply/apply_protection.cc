// The log entries that keep meta/protection.h up to date.
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"
#include "meta/protection.h"

namespace ndb::meta::rules {
namespace {

// The one that was changed last is the last in the list.
Archive& archive_to_change(Protection* p, const std::string& place, bool is_remote) {
  const Archive* known = p->archive(place, is_remote);
  Archive archive = known != nullptr ? *known : Archive{place, is_remote, {}, 0, 0};
  std::erase(p->archives, archive);
  if (p->archives.size() >= kArchivesMax) p->archives.erase(p->archives.begin());
  return p->archives.emplace_back(std::move(archive));
}

void set_spans(Archive* archive, std::vector<Span> spans) {
  std::ranges::sort(spans, {}, &Span::since);
  if (spans.size() > kSpansMax) spans.erase(spans.begin(), spans.end() - kSpansMax);
  archive->spans = std::move(spans);
}

void add_span(Archive* archive, Span added) {
  if (added.epoch == 0 || added.epoch < added.since) return;
  std::vector<Span> spans;
  for (const Span& known : archive->spans) {
    if (known.epoch < added.since || known.since > added.epoch) {
      spans.push_back(known);
      continue;
    }
    added.since = std::min(added.since, known.since);
    if (known.epoch <= added.epoch) continue;
    added.epoch = known.epoch;
    added.time_ms = known.time_ms;
  }
  spans.push_back(added);
  set_spans(archive, std::move(spans));
}

void cut_hole(Archive* archive, const Hole& hole) {
  if (hole.resumes <= hole.epoch) return;
  archive->reported = std::max(archive->reported, hole.resumes);
  std::vector<Span> spans;
  for (const Span& known : archive->spans) {
    if (known.epoch <= hole.epoch || known.since >= hole.resumes) {
      spans.push_back(known);
      continue;
    }
    if (known.since <= hole.epoch && hole.time_ms != 0) spans.push_back({known.since, hole.epoch, hole.time_ms});
    if (known.epoch > hole.resumes) spans.push_back({hole.resumes, known.epoch, known.time_ms});
  }
  set_spans(archive, std::move(spans));
}

Failure note_archiver(Protection* p, const Archiver& report) {
  // It may have moved to another host, or have got another remote. With both, it is a second one.
  const auto known = std::ranges::find_if(p->archivers, [&](const Archiver& other) {
    return other.directory == report.directory && (other.host == report.host || other.remote == report.remote);
  });
  if (known != p->archivers.end()) {
    *known = report;
  } else if (p->archivers.size() < kArchiversMax) {
    p->archivers.push_back(report);
  } else {
    return {Error::illegal_change, fmt::format("the cluster watches at most {} archivers", kArchiversMax)};
  }
  Archive& archive = archive_to_change(p, report.place(), !report.remote.empty());
  archive.host = report.host;
  archive.omits_accounts = std::max(archive.omits_accounts, report.omits_accounts);
  const Span& written = report.written;
  if (written.epoch <= archive.reported) return {};
  add_span(&archive, {std::max(written.since, archive.reported), written.epoch, written.time_ms});
  archive.reported = written.epoch;
  return {};
}

// A lost host's archiver is given up from another host.
void forget_archiver(Protection* p, const Archiver& stopped) {
  const auto has_directory = [&](const Archiver& known) { return known.directory == stopped.directory; };
  const auto is_it = [&](const Archiver& known) { return has_directory(known) && known.host == stopped.host; };
  if (std::erase_if(p->archivers, is_it) == 0) std::erase_if(p->archivers, has_directory);
}

bool is_same_copy(const Copy& a, const Copy& b) {
  if (a.remote != b.remote || a.backup != b.backup) return false;
  return a.epoch == b.epoch || a.epoch == 0 || b.epoch == 0;  // a remote may hold an earlier backup with this id
}

bool is_present(const Copy& copy) { return copy.is_good() || copy.state == CopyState::damaged; }

void put_copy(Protection* p, Copy copy, Version index) {
  copy.noted = index;
  std::erase_if(p->copies, [&](const Copy& known) { return is_same_copy(known, copy); });
  p->copies.push_back(std::move(copy));
}

void take_listing(Protection* p, const Inspection& found, Version index) {
  const auto is_listed = [&](const Copy& known) {
    return std::ranges::any_of(found.listed, [&](const Copy& copy) { return is_same_copy(known, copy); });
  };
  for (Copy& known : p->copies) {
    if (known.remote != found.place || known.noted > found.began) continue;
    if (!is_present(known) || is_listed(known)) continue;
    known.state = CopyState::lost;
    known.trouble = found.trouble.empty() ? "the remote has lost it" : found.trouble;
  }
  for (const Copy& copy : found.listed) {
    const auto has_verdict = [&](const Copy& known) {
      return is_same_copy(known, copy) && (is_present(known) || known.noted > found.began);
    };
    if (std::ranges::none_of(p->copies, has_verdict)) put_copy(p, copy, index);
  }
}

// The verdict on the nodes' own files lasts as long as the backup. A remote's last good copies outlast failed uploads.
void forget_old_copies(const Catalog& c, Protection* p) {
  for (Copy& copy : p->copies) {
    const auto backup = c.backup_jobs.find(copy.backup);
    const bool has_ended = backup != c.backup_jobs.end() && backup->second.state == BackupState::done;
    if (copy.epoch == 0 && has_ended) copy.epoch = backup->second.epoch;
  }
  std::ranges::stable_sort(p->copies, {}, [](const Copy& copy) { return copy.epoch == 0 ? UINT64_MAX : copy.epoch; });
  std::map<std::pair<std::string, CopyState>, std::size_t> newer;
  std::vector<Copy> kept;
  for (auto copy = p->copies.rbegin(); copy != p->copies.rend() && kept.size() < kCopiesMax; ++copy) {
    const auto backup = c.backup_jobs.find(copy->backup);
    const bool is_in_cluster = backup != c.backup_jobs.end() && backup->second.state <= BackupState::done;
    if (copy->remote.empty() || copy->epoch == 0) {
      if (is_in_cluster) kept.push_back(*copy);
    } else if (newer[{copy->remote, copy->state}]++ < kCopiesOfPlaceMax) {
      kept.push_back(*copy);
    }
  }
  p->copies.assign(kept.rbegin(), kept.rend());
}

void note_inspection(const Change& change, Protection* p, const Inspection& found) {
  if (found.is_listed && found.is_remote) take_listing(p, found, change.index);
  for (const Copy& copy : found.judged) put_copy(p, copy, change.index);
  forget_old_copies(change.c, p);
  if (found.read.empty() && found.holes.empty()) return;
  Archive& archive = archive_to_change(p, found.place, found.is_remote);
  for (const Hole& hole : found.holes) cut_hole(&archive, hole);
  for (const Span& span : found.read) add_span(&archive, span);
}

}  // namespace

CommandResult run(Change& change, const NoteProtection& x) {
  if (Failure failure = level_needed(change.c, kLevelWithProtection)) return refuse(std::move(failure));
  const ProtectionNote note = x.note ? *x.note : ProtectionNote{};
  const Protection& before = protection_of(change.c);
  Protection p = before;
  switch (note.kind) {
    case ProtectionNote::Kind::expectation:
      p.expectation = note.expectation;
      if (!p.expectation.is_stated) p.rehearsal = {};
      break;
    case ProtectionNote::Kind::archiver_runs:
      if (Failure failure = note_archiver(&p, note.archiver)) return refuse(std::move(failure));
      break;
    case ProtectionNote::Kind::archiver_stops:
      forget_archiver(&p, note.archiver);
      break;
    case ProtectionNote::Kind::inspection:
      note_inspection(change, &p, note.inspection);
      break;
    case ProtectionNote::Kind::rehearsal:
      if (Failure failure = level_needed(change.c, kLevelWithRehearsals)) return refuse(std::move(failure));
      p.rehearsal = note.rehearsal.trouble.empty() ? Rehearsal{} : note.rehearsal;
      break;
  }
  if (p == before) return nothing_to_do("nothing to do");
  change.c.protection = std::make_shared<const Protection>(std::move(p));
  return done();
}

}  // namespace ndb::meta::rules
