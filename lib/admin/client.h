// Asks and changes a cluster by way of its management servers, and prints nothing.
//
//   ask     a question; may be put again as often as one likes
//   change  sent with a request id drawn once. When no answer comes, or the connection breaks after it was sent,
//           the same id is sent again, here or to another server of the connect string: twice the same id is one
//           change. Still no answer after kChangePatience: Error::timed_out, exit status 4, and the whole command
//           may be repeated.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "admin/connect.h"

namespace ndb::view {
class JsonValue;
struct Job;
}  // namespace ndb::view

namespace ndb::admin {

using view::JsonValue;  // the bulk of a reply

inline constexpr Time kAskTimeout = 15 * kSecond;
inline constexpr Time kChangePatience = 40 * kSecond;  // four times as long as a server waits for a leader
inline constexpr Time kPatienceMin = 5 * kSecond;      // enough for an election

// --dry-run and --if-version of everything that changes something.
struct ChangeOptions {
  bool dry_run = false;
  std::uint64_t if_version = 0;
};

// "'create' needs a management server of this product; the one that answers is NDB's own"
Failure stock_failure(std::string_view verb);

class Client {
 public:
  using Reply = Management::Reply;
  using Keys = Management::Keys;

  virtual ~Client() = default;

  std::string connectstring;  // empty: by the rules of admin/connect.h

  // For --timeout; 0 = none. It bounds each wait for the outcome of a change, or for a server to return, but leaves
  // them kPatienceMin. A server that is reached still has kAskTimeout to answer a question.
  void set_timeout(std::uint64_t seconds);

  // `patience`: how long to retry when no server answers (a management server that restarts).
  Result<Reply> ask(const std::string& command, const Keys& keys = {}, Time patience = 0);
  Result<Reply> change(const std::string& command, Keys keys, const ChangeOptions& options,
                       const std::string& bulk = {});
  // What the server said last, also when it refused.
  const Reply& last_reply() const { return management_->last_reply(); }
  // An order that must not be given twice (stop, restart): once sent and not answered, its outcome is unknown.
  Result<Reply> order(const std::string& command, const Keys& keys, Time timeout = kAskTimeout,
                      const std::string& bulk = {});
  // Returns when the version is greater, or after at_most, with the present version (unchanged when no server answers;
  // it then sleeps instead).
  std::uint64_t wait_for_change(std::uint64_t version, Time at_most);

  // For programs that have somebody to tell: a sentence that is no failure, and how a job gets on while it is awaited.
  virtual void note(std::string_view /*sentence*/) const {}
  using JobWatcher = std::function<void(const view::Job&)>;
  virtual std::uint64_t table_lock() const { return 0; }  // under which it changes tables (meta::Command::lock)
  virtual JobWatcher job_watcher() const { return {}; }   // one for each job
  // It is a member (lib/servers/README.md), and so locks and publishes its changes of definitions itself.
  virtual bool is_member() const { return false; }
  virtual Keys holder() const { return {}; }  // `lease` and `connection`, if its statement holds the work (meta::Hold)

  // The server is not one of ours: it does not know the command.
  static bool unknown_command(const Failure& failure) noexcept;
  bool is_stock() { return unknown_command(ask("ndb check connection").failure()); }

 private:
  Failure connect();
  Result<Reply> tell_of_drains(Result<Reply> reply);
  Result<Reply> request(const std::string& command, const Keys& keys, const std::string& bulk,
                        Time timeout = kAskTimeout);

  std::unique_ptr<Management> management_;
  Time patience_max_ = kNever;
  bool has_asked_for_change_ = false;
  std::vector<std::string> told_of_drains_;
};

// "3,4" or "3 4", each 1 to 255; fails with the word that is none.
Result<std::vector<NodeId>> parse_node_ids(std::string_view words);
Result<std::vector<NodeId>> parse_node_ids(const std::vector<std::string>& words);

}  // namespace ndb::admin
