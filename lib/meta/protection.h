// What protects the cluster against its loss: what the operator expects, which archivers run, and what the tools have
// found in the places that hold backups and archives (docs/internals/BACKUP.md). It is part of the catalog, so all
// management servers judge alike, and none of them reads a backup.
//
// A *place* is an absolute directory, or a remote as rclone names it. Times are counted from 1970.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/ids.h"

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithRehearsals = 13;
inline constexpr std::size_t kArchiversMax = 16;
// Beyond these bounds, the catalog forgets the oldest.
inline constexpr std::size_t kArchivesMax = 2 * kArchiversMax, kSpansMax = 16;
inline constexpr std::size_t kCopiesOfPlaceMax = 8, kCopiesMax = 128;

struct Expectation {
  bool is_stated = false;
  std::string directory;        // of the backups; empty: each node's own
  std::string remote;           // that gets a copy of each; empty: none
  std::string archive;          // the place to which an archiver should write; empty: none
  std::uint64_t max_age_s = 0;  // of the newest verified backup of all tables; 0: any
  std::uint64_t keep = 0;       // backups that `backup run` leaves in each place; 0: all
  NDB_FIELDS(is_stated, directory, remote, archive, max_age_s, keep)
  friend bool operator==(const Expectation&, const Expectation&) = default;

  const std::string& place() const { return remote.empty() ? directory : remote; }
};

// An archive takes a backup of any epoch from `since` to `epoch` up to that last one.
struct Span {
  Epoch since = 0, epoch = 0;
  std::uint64_t time_ms = 0;  // of `epoch`
  NDB_FIELDS(since, epoch, time_ms)
  friend bool operator==(const Span&, const Span&) = default;
};

// An archive lacks the changes after `epoch`, up to those of `resumes`.
struct Hole {
  Epoch epoch = 0, resumes = 0;
  std::uint64_t time_ms = 0;  // of `epoch`; 0 = unknown
  NDB_FIELDS(epoch, resumes, time_ms)
};

struct Archive {
  std::string place;
  bool is_remote = false;
  std::vector<Span> spans;   // ascending, and apart from each other
  Epoch reported = 0;        // archivers add only what follows, so they close no hole that an inspection has found
  Epoch omits_accounts = 0;  // the last epoch with a change of accounts that its archiver may not read
  std::string host{};        // of its last archiver
  NDB_FIELDS(place, is_remote, spans, reported, omits_accounts, host)
  friend bool operator==(const Archive&, const Archive&) = default;

  const Span* span_of(Epoch backup) const;  // null: it does not continue a backup of that epoch
};

// One that has started, and was not stopped on purpose.
struct Archiver {
  std::string directory, host, remote;  // the directory names it
  std::uint64_t lag_s = 0;
  std::int64_t reported_s = 0;
  Span written;                  // with a remote: uploaded. Archivers of release 1.3 and earlier do not tell it
  std::uint64_t current_ms = 0;  // its place has all commits up to this time
  bool has_gap = false;          // as far as it knows, its place has no backup that `written` continues
  Epoch omits_accounts = 0;      // as in Archive
  std::string trouble;           // why its last upload has failed
  NDB_FIELDS(directory, host, remote, lag_s, reported_s, written, current_ms, has_gap, omits_accounts, trouble)
  friend bool operator==(const Archiver&, const Archiver&) = default;

  const std::string& place() const { return remote.empty() ? directory : remote; }
};

enum class CopyState : std::uint8_t {
  missing = 0,  // its upload has failed
  awaited,      // a tool is about to upload it, or has died
  stored,       // nobody has read it
  verified,
  pruned,
  lost,  // the remote has had it, and does not list it
  damaged,
};

// A backup of all tables in one place.
struct Copy {
  std::string remote;  // empty: the files that the data nodes have written
  std::uint64_t backup = 0;
  Epoch epoch = 0;            // 0: the backup was not complete yet
  std::uint64_t time_ms = 0;  // when its files were finished; 0 = unknown
  CopyState state = CopyState::missing;
  std::string trouble{};  // why it is missing, lost or damaged
  Version noted = 0;      // the entry that has brought this state
  NDB_FIELDS(remote, backup, epoch, time_ms, state, trouble, noted)
  friend bool operator==(const Copy&, const Copy&) = default;

  bool is_good() const { return state == CopyState::stored || state == CopyState::verified; }
};

// A trial restore into a sandbox that has failed.
struct Rehearsal {
  std::uint64_t backup = 0;  // 0: it has found none
  std::string place{};       // empty: the data nodes' own directories
  std::int64_t time_s = 0;
  std::string trouble{};  // empty: none has failed, or a later one has succeeded
  NDB_FIELDS(backup, place, time_s, trouble)
  friend bool operator==(const Rehearsal&, const Rehearsal&) = default;
};

struct Protection {
  Expectation expectation;
  std::vector<Archiver> archivers;
  std::vector<Archive> archives;  // also those of archivers that were stopped
  std::vector<Copy> copies;       // in the order of their backups; only those that a tool has told of
  Rehearsal rehearsal{};
  NDB_FIELDS(expectation, archivers, archives, copies, rehearsal)
  friend bool operator==(const Protection&, const Protection&) = default;

  const Archive* archive(const std::string& place, bool is_remote) const;   // null: unknown
  const Copy* copy(const std::string& remote, std::uint64_t backup) const;  // the same
};

// What a tool has found in one place.
struct Inspection {
  std::string place;
  bool is_remote = false;
  Version began = 0;           // of the catalog before the tool looked: it cannot know what was noted later
  bool is_listed = false;      // the remote has no backups other than `listed`
  std::vector<Copy> listed{};  // these keep the verdicts that they have
  std::vector<Copy> judged{};  // it has written, read or removed these
  std::vector<Span> read{};    // of the archive
  std::vector<Hole> holes{};   // in the archive
  std::string trouble{};       // the remote cannot be listed, which counts as an empty list
  NDB_FIELDS(place, is_remote, began, is_listed, listed, judged, read, holes, trouble)
};

struct ProtectionNote {
  enum class Kind : std::uint8_t { expectation = 0, archiver_runs, archiver_stops, inspection, rehearsal } kind{};
  Expectation expectation{};
  Archiver archiver{};
  Inspection inspection{};
  Rehearsal rehearsal{};
  NDB_FIELDS(kind, expectation, archiver, inspection, rehearsal)
};

// The name under which the catalog knows a place, which is the place itself unless that is too long.
std::string name_of_place(const std::string& place);

struct Catalog;
const Protection& protection_of(const Catalog& c);

// A malformed input leaves the reader bad(). Texts are cut at wire::kRecordTextBytesMax.
void encode(Writer& w, const Protection& protection);
void decode(Reader& r, Protection* protection);
void encode(Writer& w, const ProtectionNote& note);
void decode(Reader& r, ProtectionNote* note);

}  // namespace ndb::meta
