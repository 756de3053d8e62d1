// Every bound of the system, in one file. Full means refuse with a temporary error, never grow.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/ids.h"

namespace ndb::limits {

// the cluster
inline constexpr std::uint32_t kNodeIdMax = 255;
inline constexpr std::uint32_t kDataNodeIdMax = 144;
inline constexpr std::uint32_t kReplicasMax = 4;
inline constexpr std::uint32_t kGroupsMax = 72;  // ids 0..71
inline constexpr std::uint32_t kWorkersMax = 32;
inline constexpr std::uint32_t kVotersMax = 7;
// tables
inline constexpr std::uint32_t kTablesMax = 20320;
inline constexpr std::uint32_t kColumnsMax = 512;
inline constexpr std::uint32_t kKeyColumnsMax = 32;
inline constexpr std::uint32_t kUniqueIndexesMax = 64;   // of one table
inline constexpr std::uint32_t kOrderedIndexesMax = 96;  // the same: MariaDB's 64, and one for each foreign key
inline constexpr std::uint32_t kFewUniqueIndexes = 16, kFewOrderedIndexes = 32;  // at old feature levels
inline constexpr std::uint32_t kConstraintsMax = 32;     // foreign keys of one table, and checks
inline constexpr std::uint32_t kFormerVersionsKept = 4;  // definitions of a rebuilt table, for readers of the feed
inline constexpr std::uint64_t kLongValueBytesMax = std::uint64_t{1} << 30;
inline constexpr std::uint32_t kValuePartBytes = 29900;
inline constexpr std::uint32_t kNameBytesMax = 128;
inline constexpr std::uint32_t kBuckets =
    3840;  // per table: divisible by every count of fragments up to 6, by 8, 10, 12 ..
inline constexpr std::uint32_t kFragmentsMax = 1536;
inline constexpr std::uint32_t kRowBytesMax = 30000;
inline constexpr std::uint32_t kScaleMax = 38;            // of a DECIMAL, as in MariaDB
inline constexpr std::uint32_t kShortScaleMax = 30;       // the same at old feature levels
inline constexpr std::uint32_t kIndexBytesMax = 3072;     // of the columns of any key or index, as MySQL counts them
inline constexpr std::uint32_t kShortKeyBytesMax = 1024;  // of a stored key at old feature levels
// Of a stored key: a character of latin1 takes up to three bytes, and a column two for its length.
inline constexpr std::uint32_t kKeyBytesMax = 3 * kIndexBytesMax + 2 * kKeyColumnsMax;
// What orders a row in an index (store/sort_order.h): its columns and its key. A character of three bytes may have
// eight weights of three bytes each, and two more bytes for the accent and the case of each.
inline constexpr std::uint32_t kSortKeyBytesMax = 2 * (10 * kIndexBytesMax + 8 * kKeyColumnsMax) + 8;
// filters of scans
inline constexpr std::size_t kFilterBytesMax = std::size_t{16} << 10;
inline constexpr std::uint32_t kFilterItemsMax = 256;
inline constexpr std::uint32_t kFilterDepthMax = 32;
inline constexpr std::size_t kGroupColumnsMax = 16;                  // of a scan that aggregates
inline constexpr std::size_t kAggregatesMax = 64;                    // the same
inline constexpr std::size_t kGroupsBytes = std::size_t{256} << 20;  // of its groups in a client, by default
inline constexpr std::uint32_t kClientAggregateParallel = 64;        // fragments that it reads at the same time
// the metadata log
inline constexpr std::uint32_t kMetaSnapshotEntries = 1024;  // this many entries after a snapshot follows the next
inline constexpr std::uint32_t kMetaTrailingEntries = 256;   // kept before a snapshot for members that lag a little
inline constexpr std::uint32_t kMetaMembersMax = 1024;
inline constexpr std::uint32_t kMetaOpenProposalsMax = 4096;
inline constexpr std::uint32_t kMetaEntriesPerMessageMax = 65536;
inline constexpr std::size_t kMetaPieceBytes = std::size_t{256} << 10;  // of a snapshot or a catalog, in one message
inline constexpr std::size_t kMetaSnapshotBytesMax = std::size_t{1} << 30;
inline constexpr std::uint32_t kMetaTablesAtOnce = 512;  // read in one step
// frames
inline constexpr std::size_t kFrameBytesMax = std::size_t{64} << 20;       // a larger one closes the link
inline constexpr std::size_t kClientFrameBytesMax = std::size_t{1} << 20;  // the same for a restricted certificate
inline constexpr std::size_t kFrameBytesFull = std::size_t{8} << 20;       // a sender refuses new work beyond this
inline constexpr std::size_t kReceiveBytes = std::size_t{256} << 10;       // read from one link in one step
inline constexpr Epoch kEpochLeapMax = 1u << 20;                           // a larger leap of a client is ignored
inline constexpr std::size_t kPartBytesFull = 2 * kReceiveBytes;  // waiting for a worker's thread: no link is read
// Links of a process, if it may open so many files. When all are in use, idle ones are closed for new ones
// (EventKind::crowded).
inline constexpr std::uint32_t kLinksMax = 16384;
inline constexpr std::uint32_t kWorkerLinksOneIn = 16;  // of these may join workers of two data nodes (node/route.h)
// On such a link, the receiver confirms messages after so many bytes or so much time. The sender gives the link up when
// it has waited in vain.
inline constexpr std::size_t kWorkerLinkConfirmBytes = std::size_t{32} << 10;
inline constexpr Time kWorkerLinkLook = 100 * kMillisecond;
inline constexpr Time kWorkerLinkPatience = kSecond;
static_assert(kWorkerLinkPatience >= 4 * kWorkerLinkLook);
inline constexpr std::size_t kUnsentBytesMax = std::size_t{256} << 20;    // a peer with more unread data is cut off
inline constexpr std::size_t kBufferedBytesMax = std::size_t{256} << 20;  // on all links of a restricted certificate
inline constexpr std::size_t kAcceptsPerRound = 64;
inline constexpr std::size_t kHandshakesPerHostMax = 1024;                // that wait to be computed
inline constexpr std::size_t kHandshakeBytesMax = std::size_t{16} << 10;  // from a peer that is not known yet
// transactions, per worker
inline constexpr std::uint32_t kOpenTransactionsMax = 16384;
inline constexpr std::uint32_t kBranchesMax = 65536;
// So many row locks, and kRedoUnderWayMax of a transaction's changes in each fragment, are beside DataMemory. More
// are charged to it.
inline constexpr std::uint32_t kRowLocksMax = 524288;
inline constexpr std::uint32_t kChargedLocksMax = 1u << 26;
inline constexpr std::size_t kChargedChangesMax = std::size_t{3} << 30;  // offsets have 32 bits
inline constexpr std::uint32_t kOperationsPerRequestMax = 32768;
inline constexpr std::size_t kStreamBytesMax = std::size_t{16} << 20;  // unacknowledged, per fragment
inline constexpr std::size_t kResultBytesMax = std::size_t{2} << 20;   // of the rows that one request reads
// The same for a reader, if each row were as large as its table allows.
inline constexpr std::size_t kReadBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kPooledBytesMax = std::size_t{2} << 20;  // a larger buffer is not kept for reuse
inline constexpr std::uint32_t kScanBatchRows = 1024;
inline constexpr std::uint32_t kScanBatchBytes = 256u << 10;
inline constexpr std::size_t kScanCursorsMax = 16384;   // open between two batches; then the longest idle one goes
inline constexpr Time kScanCursorIdle = 300 * kSecond;  // then its node drops it
// Snapshots (txn/reads/keeper.h) count by their epochs.
inline constexpr std::size_t kHeldEpochsMax = 16384;
inline constexpr std::size_t kClientEpochsMax = 4096;
inline constexpr Time kHoldLasts = 10 * kSecond;  // without its keeper, or without its client's link
inline constexpr Time kHoldRenewal = kSecond;
inline constexpr Time kHoldNarrowing = 20 * kMillisecond;  // between two lists of the epochs in use, at least
// Of DataMemory. A worker can address 64 GiB, and needs the rest for what other primaries have accepted.
inline constexpr std::uint64_t kWorkerBytesMax = std::uint64_t{56} << 30;
constexpr std::uint64_t bytes_for_rows(std::uint64_t data_memory) { return data_memory - data_memory / 20; }
// Of those, what background work leaves to active clients: it stops, and gives its memory back, before they fail.
constexpr std::uint64_t headroom_bytes(std::uint64_t data_memory) {
  return std::max(data_memory / 50, std::min(data_memory / 32, std::uint64_t{512} << 10));
}
// For a worker's old versions of rows when DataMemory is full. `share`: DataMemory divided by the number of workers.
constexpr std::uint64_t old_versions_bytes(std::uint64_t share) {
  return std::max(std::min(share / 8, std::uint64_t{16} << 20), share / 32);
}
// redo and checkpoints, per worker
inline constexpr std::size_t kRedoBlockBytes = std::size_t{256} << 10;  // a block that reaches this is closed
inline constexpr std::size_t kRedoBlockBytesMax = kFrameBytesMax + kRedoBlockBytes;  // with one huge record in it
inline constexpr std::size_t kRedoBufferBytesMax = std::size_t{64} << 20;  // appended, not written to the file yet
inline constexpr std::size_t kRedoWriteBytes = std::size_t{1} << 20;       // written at once, without a flush
// of a worker's ring and buffer, whichever is smaller (txn/redo/redo_marks.h)
inline constexpr std::uint64_t kRedoUnderWayMax = std::uint64_t{32} << 20;
inline constexpr std::uint64_t kRedoReserveMax = std::uint64_t{8} << 20;
inline constexpr std::uint64_t kRedoAmpleMax = std::uint64_t{48} << 20;
inline constexpr std::uint64_t kRedoFileBytesMin = std::uint64_t{64} << 10;
inline constexpr std::uint32_t kRedoFilesMin = 3;
inline constexpr std::size_t kCheckpointChunkBytes = std::size_t{256} << 10;    // about, of rows
inline constexpr std::size_t kCheckpointChunkBytesMax = std::size_t{64} << 20;  // a fragment's state is one chunk
inline constexpr std::uint32_t kCheckpointFragmentsMax = 1u << 20;              // in one file
// backups and change feeds
inline constexpr std::size_t kChangeLogBytes = std::size_t{64}
                                               << 20;  // of a worker, in memory, while something reads it
inline constexpr std::uint32_t kBackupsKept = 64;      // in the catalog
inline constexpr std::uint64_t kBackupIdMax = 0xfffffffe;
inline constexpr std::uint32_t kBackupAttemptsMax = 20;
inline constexpr std::size_t kRecipientBytes = 48;           // the public key of an encrypted backup, with its salt
inline constexpr std::uint32_t kFileReadBytes = 512u << 10;  // of redo or a backup, in one answer to a client
inline constexpr std::size_t kRecentRedoBytes = 16u << 20;   // that a worker keeps in memory while a feed reads
inline constexpr std::size_t kFileReadsMax = 256;            // that wait at one worker
inline constexpr std::size_t kHistoryKept = 256;             // tenures and rollbacks, each (meta/history.h)
inline constexpr std::size_t kJournalBytesMax = 8u << 20;    // of changes of definitions (meta/journal.h)
// clients
inline constexpr std::uint32_t kClientSlotsMax = 65536;  // transactions in flight of one client machine
inline constexpr std::uint32_t kClientWritesMax = 512;   // of one session without an outcome: txn::Outcomes::kWindow
inline constexpr std::uint32_t kClientScanParallel = 4;  // cursors of one scan that are read at the same time
// The open scans of one client, besides one for foreign keys.
inline constexpr std::uint32_t kClientWideScansMax = 8191;
// The sessions of an SQL server that share one client.
inline constexpr std::uint32_t kSessionsPerClient = 128;
static_assert(4 * kSessionsPerClient <= kClientWritesMax, "counters, sequences and named locks need transactions too");
static_assert(61 * kSessionsPerClient <= kClientWideScansMax, "each session can be in MariaDB's largest join");
// steps of a machine (base/work.h)
inline constexpr Time kStepMax = 5 * kMillisecond;    // none takes longer
inline constexpr std::uint64_t kStepWorkMax = 20000;  // nor does more: cold rows, some 0.1 us each, and a reserve
inline constexpr std::uint32_t kSliceRowsMin = 16;    // of a transaction, even in a step that is full (txn/slice.h)
// memory
inline constexpr std::size_t kPageBytes = std::size_t{32} << 10;
// management protocol
inline constexpr std::size_t kTextLineBytesMax = 512;
inline constexpr std::size_t kTextBulkBytesMax = std::size_t{1} << 20;  // characters of base64
inline constexpr std::size_t kTextUnreadMax = std::size_t{8} << 20;     // answers that a session has not read
inline constexpr std::size_t kEventsKept = 2000;                        // of the cluster log, in memory
inline constexpr std::size_t kDebugEventsKept = 200;                    // of them, events that recur every two seconds
// pages for browsers and monitoring systems
inline constexpr std::size_t kWebLinksMax = 64;
inline constexpr std::size_t kWebRequestBytesMax = std::size_t{8} << 10;
inline constexpr Time kWebIdle = 60 * kSecond;       // then a connection is closed
inline constexpr std::size_t kSamplesKept = 600;     // of the cluster's work, one a second
inline constexpr std::size_t kJobSamplesKept = 480;  // of one job, further and further apart
inline constexpr std::size_t kJobRecordsKept = 16;
inline constexpr std::uint32_t kRequestIdsKept = 4096;
inline constexpr std::size_t kConfigLineBytesMax = 1024;
inline constexpr std::size_t kConfigProblemsMax = 500;  // reported for one text
inline constexpr std::uint32_t kGenerationsKept = 1000;
// the catalog
inline constexpr std::size_t kDefinitionBytesMax = std::size_t{32}
                                                   << 20;  // of all tables: a client gets them in one answer
inline constexpr std::uint32_t kJobsKept = 64;
inline constexpr std::uint32_t kJobsWaitingMax = 16;                      // behind the one that runs
inline constexpr std::uint32_t kLotTables = 32;                           // of a reorganisation, in the same phase
inline constexpr std::uint32_t kFragmentsTogether = 2 * kFragmentsMax;    // of these tables, else fewer move together
inline constexpr std::size_t kConfigTextBytesMax = std::size_t{1} << 20;  // one generation, as given
inline constexpr std::size_t kMetaTextBytesMax = std::size_t{64} << 10;   // a reason, a message, a parameter's value
inline constexpr std::size_t kOutcomeTextBytesMax = 2048;                 // kRequestIdsKept of them are kept
inline constexpr std::uint32_t kParametersMax = 4096;                     // values of one node in a configuration
inline constexpr std::uint32_t kNamesShown = 10;                          // in a refusal; then "and 7 more"
// times
// Periodic work falls on multiples of kBeat, so an idle process wakes once for all of it.
inline constexpr Time kBeat = 50 * kMillisecond;
inline constexpr Time kStatisticsEvery = kSecond;              // data nodes tell the management servers
inline constexpr Time kStatisticsOfJobs = 250 * kMillisecond;  // the same while a job runs
constexpr Time next_beat(Time now) { return now - now % kBeat + kBeat; }
inline constexpr Time kMetaHeartbeat = 20 * kMillisecond;  // leader of the metadata log to members, at a tick
inline constexpr Time kMetaElection = 500 * kMillisecond;  // 1x to 2x of it, randomised
inline constexpr Time kMetaLostMin =
    10 * kMillisecond;  // an election, once the link to the leader broke: the process is gone,
inline constexpr Time kMetaLostMax = 60 * kMillisecond;  // or the followers that still hear of it say so; randomised
inline constexpr Time kMetaTick = 10 * kMillisecond;     // while something is under way, else kBeat
inline constexpr Time kMetaAway = 150 * kMillisecond;    // a process that was not run for longer has unread messages
inline constexpr Time kMetaExcused = 2 * kSecond;        // so much of that time is excused until a member is heard
inline constexpr Time kMetaReluctance = 150 * kMillisecond;  // a joining node lets the others begin an election
inline constexpr Time kMetaPromotion = 1 * kSecond;  // a member that does not catch up in this time gets no vote yet
inline constexpr Time kMetaSnapshotResend = 5 * kSecond;  // an unanswered snapshot is sent again
inline constexpr Time kProposeTimeout = 10 * kSecond;     // then the outcome of a proposal is unknown
inline constexpr Time kProposeRepeat = 200 * kMillisecond;
inline constexpr Time kMetaMirror = 1 * kSecond;             // the readable copy of the catalog may be this old
inline constexpr Time kLeadershipReturn = 5 * kSecond;       // before it is handed to a management server
inline constexpr Time kMembershipStep = 100 * kMillisecond;  // before a refused membership change is tried again
inline constexpr Time kLease = 200 * kMillisecond;           // a primary serves for this long without an answer
inline constexpr Time kJoiningPatience = 30 * kSecond;       // a linked joining node may be silent for so long
inline constexpr Time kStarvedPatience = 2 * kSecond;        // and one in sync, while no peer could take over
inline constexpr Time kPeerAlive = kSecond;                  // between the signs of life of data nodes
inline constexpr Time kPeerPatience = 5 * kSecond;           // without one, beyond two leases
inline constexpr Time kConnectRetry = 50 * kMillisecond;
inline constexpr Time kConnectTimeout = 2 * kSecond;          // to an address, and for a greeting
inline constexpr Time kKnockRetry = 10 * kMillisecond;        // at the port of a node whose link dropped
inline constexpr Time kRefusedRetry = 1 * kSecond;            // before a peer that refused this process is tried again
inline constexpr Time kHelloTimeout = 2 * kSecond;            // a frame link without a Hello is closed
inline constexpr Time kCloseFlush = 2 * kSecond;              // a closed link may take this long to take its last bytes
inline constexpr Time kWaitReportedAfter = 2 * kMillisecond;  // a wait for a lock, to the detector of deadlocks
inline constexpr Time kClientDeadline = 30 * kSecond;         // a one-shot transaction or a scan, retries included
inline constexpr Time kClientBackOffMin = kMillisecond;       // before a retry, doubled and randomised up to
inline constexpr Time kClientBackOffMax = 50 * kMillisecond;
inline constexpr Time kClientPatience = 200 * kMillisecond;  // without an answer; then the catalog is checked again
inline constexpr Time kClientTick = 10 * kMillisecond;       // resolution of a client's retries and deadlines

static_assert(kRowBytesMax + 64 < kPageBytes, "a row fits a page");
static_assert(kKeyBytesMax < kRowBytesMax);
static_assert(kSortKeyBytesMax < 1u << 16);
static_assert(kFrameBytesFull + kStreamBytesMax < kFrameBytesMax);
static_assert(kUnsentBytesMax > 2 * kFrameBytesMax);
static_assert(kRedoUnderWayMax + kRedoReserveMax < kRedoAmpleMax && kRedoAmpleMax < kRedoBufferBytesMax);
static_assert(kReceiveBytes < kFrameBytesFull);
static_assert(kLease >= 4 * kBeat);  // data nodes send heartbeats to the leader
static_assert(kMetaAway >= kLease / 2 + kBeat, "a leader that the log excuses gives no lease unconfirmed");
// A reorganisation that is to be resumed ends when a group that it copies to has had no member in sync for this long
// while all other groups serve. That is longer than it takes to notice their loss, too.
inline constexpr Time kTargetPatience = kSecond;
static_assert(kTargetPatience > 2 * kLease);

}  // namespace ndb::limits
