// Raft's messages and memberships as bytes (docs/internals/FORMATS.md). Private to the metadata log.
//
// Decoding copies everything out of the input and checks every bound, and every rule of the protocol that can be
// checked without the receiver's state. libraft trusts its input (its assertions are compiled out), so a message
// accepted here must be one that a member could have sent.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "log/libraft.h"
#include "log/log.h"

namespace ndb::log::codec {

// A message in plain C++: the union of what the kinds need.
struct Message {
  unsigned short type = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;       // prev_log_index, last_log_index, or the snapshot's last index
  std::uint64_t index_term = 0;  // its term
  std::uint64_t commit = 0;      // append entries
  std::uint64_t id = 0;          // request vote: the candidate
  std::uint64_t rejected = 0;    // append entries result
  bool flag = false;             // vote granted, or: disrupt the leader
  bool pre_vote = false;
  std::vector<Entry> entries;  // append entries; indices filled in
  std::uint64_t membership_index = 0;
  std::string membership;  // install snapshot
  std::size_t total = 0;   // install snapshot: its bytes
  std::size_t offset = 0;  // where `data` belongs
  std::string data;        // a piece of them
};

// Appends the encoding of `m`; an append entries message takes at most `bytes_max` bytes of entries, but at least one.
// The commit index that goes out never exceeds the last entry sent. Snapshots have their own function.
void encode(Writer& w, const raft_message& m, std::size_t bytes_max);
// Appends at most limits::kMetaPieceBytes of a snapshot, from `offset` on. Returns how many.
std::size_t encode_piece(Writer& w, std::uint64_t term, const Snapshot& s, std::size_t offset);
// False: malformed.
bool decode(Bytes bytes, Message* m);

// libraft's own encoding of a membership: u8 1 · u64 n · n * (u64 id · address, zero-terminated · u8 role), then zeros.
// The address of a member is its id in decimal digits.
bool decode_membership(Bytes bytes, std::vector<MemberInfo>* members);
std::string encode_membership(const raft_configuration& c);
// Clears the padding, which libraft leaves uninitialised, so that equal memberships have equal bytes.
void zero_padding(const raft_buffer& membership);
// Fills an initialised, empty configuration. `bytes` must have passed decode_membership.
void build_configuration(const std::string& bytes, raft_configuration* c);
std::string address_of(std::uint64_t raft_id);

// Entries as libraft wants to own them: an array and one batch of memory, both from raft_malloc. Null for none.
raft_entry* build_entries(const std::vector<Entry>& entries);
raft_buffer build_buffer(const std::string& bytes);

}  // namespace ndb::log::codec
