// The feature levels of earlier releases. An entry of the metadata log keeps the meaning that it had at its level, so
// the rules and the codecs need them. No other code may name them (scripts/check).
#pragma once
#include <cstdint>

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithFeed = 2;
inline constexpr std::uint8_t kLevelWithRules = 2;  // constraints, long values, alterations

// Drains include copies and tables of earlier jobs; alterations and single user mode exclude each other.
inline constexpr std::uint8_t kLevelWithStrictJobs = 3;

inline constexpr std::uint8_t kLevelWithKeptBackups = 4;  // failed and removed ones are forgotten first

inline constexpr std::uint8_t kLevelWithoutCircles = 5;  // of foreign keys; below it, two alterations can close one

inline constexpr std::uint8_t kLevelWithStateRests = 6;  // in checkpoints and fills (txn/redo/state_rest.h)

inline constexpr std::uint8_t kLevelWithRevisions = 7;  // of tables

inline constexpr std::uint8_t kLevelWithSeals = 8;

inline constexpr std::uint8_t kLevelWithSpareCopies = 9;     // a group that holds only copies may be lost
inline constexpr std::uint8_t kLevelWithNumberingSteps = 9;  // AUTO_INCREMENT has an offset and an increment
inline constexpr std::uint8_t kLevelWithWholeBackups = 9;    // a backup follows the tables that come and go
inline constexpr std::uint8_t kLevelWithDetails = 9;  // of definitions: collations, prefixes, comments (has_details())
inline constexpr std::uint8_t kLevelWithDatabases = 9;
inline constexpr std::uint8_t kLevelWithLongKeys = 9;  // and with floating-point numbers in unique ones
inline constexpr std::uint8_t kLevelWithCycles = 9;    // of foreign keys
inline constexpr std::uint8_t kLevelWithDiskData = 9;
inline constexpr std::uint8_t kLevelWithInactiveNodes = 9;  // in the groups of a first start; RonDB's parameters
inline constexpr std::uint8_t kLevelWithMemberChanges = 9;  // of node groups, and of NoOfReplicas
inline constexpr std::uint8_t kLevelWithJournal = 9;        // of definitions; identities of tables and columns

inline constexpr std::uint8_t kLevelWithDatabaseDetails = 10;  // comments, and collations that only SQL servers have
inline constexpr std::uint8_t kLevelWithSingleUserJobs = 10;   // the single user may begin alterations
inline constexpr std::uint8_t kLevelWithIndexNamedSide = 10;   // its table yields the name to the side table
inline constexpr std::uint8_t kLevelWithAutomaticLimits = 10;  // of memory and tables, also for older texts
inline constexpr std::uint8_t kLevelWithChanges = 10;  // one entry for a whole statement: ChangeTable, RenameTables
inline constexpr std::uint8_t kLevelWithTableLocks = 10;
inline constexpr std::uint8_t kLevelWithFullText = 10;
inline constexpr std::uint8_t kLevelWithGlobalIndexes = 10;
inline constexpr std::uint8_t kLevelWithUnicode14 = 10;     // the uca1400 collations
inline constexpr std::uint8_t kLevelWithLooseKeys = 10;     // foreign keys to any index, and from CHAR to VARCHAR
inline constexpr std::uint8_t kLevelWithAnyBackupIds = 10;  // below it, they only grow
inline constexpr std::uint8_t kLevelWithWorkerSpread = 10;  // a reorganisation spreads tables over workers, too
inline constexpr std::uint8_t kLevelWithQueuedCopies = 10;  // of fully replicated tables, behind an alteration
inline constexpr std::uint8_t kLevelWithAsciiEscapes = 10;  // meta/ascii.h

inline constexpr std::uint8_t kLevelWithDrains = 11;  // a job outlasts its leader
inline constexpr std::uint8_t kLevelWithSqlServers = 11;
inline constexpr std::uint8_t kLevelWithQuickEpochs = 11;  // the ids of their entries are not remembered
inline constexpr std::uint8_t kLevelWithLateCopies = 11;   // when memory is short, they follow the moves
inline constexpr std::uint8_t kLevelWithKeyOrder = 11;     // meta::Ties
inline constexpr std::uint8_t kLevelWithManyIndexes = 11;
inline constexpr std::uint8_t kLevelWithRenamedKeys = 11;  // generated names of foreign keys follow their table
inline constexpr std::uint8_t kLevelWithStopWords = 11;    // a full-text index has its own list
inline constexpr std::uint8_t kLevelWithEarlyLocks = 11;   // on a table that the owner is about to create and fill

inline constexpr std::uint8_t kLevelWithPlacement = 12;  // by bytes and memory; drained groups; shared tablespaces
inline constexpr std::uint8_t kLevelWithSpares = 12;     // the parameter Spare, Node::failed_s, Node::replaces
inline constexpr std::uint8_t kLevelWithChosenIds = 12;  // of new groups; an unused node id may change its type

inline constexpr std::uint8_t kLevelWithInstantChanges = 12;  // meta/widening.h, meta/declared.h
inline constexpr std::uint8_t kLevelWithWideScales = 12;      // of DECIMAL, beyond limits::kShortScaleMax

inline constexpr std::uint8_t kLevelWithFollowedCopies = 12;  // SealTable::for_copy

inline constexpr std::uint8_t kLevelWithPeerRounds = 12;  // node/peer_rounds.h

inline constexpr std::uint8_t kLevelWithHolds = 12;
inline constexpr std::uint8_t kLevelWithProtection = 12;
inline constexpr std::uint8_t kLevelWithReplays = 12;

}  // namespace ndb::meta
