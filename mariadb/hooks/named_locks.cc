#include "named_locks.h"

#include "connections.h"
#include "function_builder.h"
#include "guard.h"
#include "os/files.h"
#include "session.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

enum class LockFunction : std::uint8_t { get, release, release_all, is_free, is_used };
constexpr std::array<std::string_view, 5> kLockFunctions{"get_lock", "release_lock", "release_all_locks",
                                                         "is_free_lock", "is_used_lock"};

constexpr std::size_t kNamedLocksOfSessionMax = 16384;
constexpr double kLocalTurnSeconds = 0.1;
constexpr Time kRegistrarTurn = 3 * kSecond;  // enough for the search for deadlocks in ClusterLock::await()

// One call, with its arguments evaluated. Nothing: NULL.
class LockCall {
 public:
  using Value = std::optional<longlong>;
  LockCall(THD* thd, std::string name)
      : thd_(thd), name_(std::move(name)), held_(Session::of(thd).locks().named()), items_(thd->free_list) {}
  ~LockCall() { thd_->free_list = items_; }  // those of local() are on the stack
  LockCall(const LockCall&) = delete;
  LockCall& operator=(const LockCall&) = delete;

  Value get(std::optional<double> timeout) {
    const Time began = os::monotonic_now();
    if (timeout > 0 && can_queue_at_registrar()) {
      const Time deadline = deadline_of(began, *timeout);
      const Result<bool> is_taken = queue_at_registrar(deadline);
      if (!is_taken) return refuse(is_taken.failure());
      if (*is_taken) return 1;
      timeout = seconds_until(deadline);
    }
    return get_here_first(timeout);
  }

  Value release() {
    const bool is_lost = held_.contains(name_) && has_lost_it();
    const Value here = local<Item_func_release_lock>();
    if (local<Item_func_is_used_lock>() != static_cast<longlong>(thd_->thread_id)) held_.erase(name_);
    if (here && !is_lost) return here;
    return holder_elsewhere() ? Value(0) : std::nullopt;
  }

  Value release_all() {
    held_.clear();
    return Item_func_release_all_locks(thd_).val_int();
  }

  // A session that has the name here may still be waiting for it.
  Value is_used() {
    const Value here = local<Item_func_is_used_lock>();
    if (thd_->is_error() || !is_shared() || (held_.contains(name_) && !has_lost_it())) return here;
    const Value anywhere = holder_elsewhere();
    return anywhere || (held_.contains(name_) && has_lost_it()) ? anywhere : here;
  }

 private:
  template <class Function, class... More>
  Value local(More... more) {
    Item_string name(thd_, empty_clex_str, lex_string(name_), &my_charset_bin);
    Function function(thd_, &name, more...);
    const longlong value = function.val_int();
    return function.null_value ? std::nullopt : Value(value);
  }

  static Time deadline_of(Time began, double timeout) {
    return began + static_cast<Time>(std::min<double>(timeout, LONG_TIMEOUT) * kSecond);
  }
  static double seconds_until(Time deadline) {
    return static_cast<double>(std::max<Time>(deadline - os::monotonic_now(), 0)) / kSecond;
  }

  Value get_here(std::optional<double> timeout) {
    Item_null null(thd_);
    Item_float seconds(thd_, timeout.value_or(0), 0);
    return local<Item_func_get_lock>(timeout ? static_cast<Item*>(&seconds) : &null);
  }

  Value get_here_first(std::optional<double> timeout) {
    const Time began = os::monotonic_now();
    const Value here = get_here(timeout);
    if (here != 1 || !is_shared() || (held_.contains(name_) && !has_lost_it())) return here;
    const Failure failure = take_in_cluster(began, timeout.value_or(0));
    if (!failure) return 1;
    local<Item_func_release_lock>();
    return refuse(failure);
  }

  Value refuse(const Failure& failure) {
    if (failure.error == Error::row_locked) return 0;
    if (failure.error == Error::deadlock) return my_error(ER_LOCK_DEADLOCK, MYF(0)), std::nullopt;
    if (failure.error != Error::cancelled) warn(thd_, "the lock cannot be taken: " + failure.sentence());
    return std::nullopt;
  }

  bool can_queue_at_registrar() {
    if (name_.empty() || name_.size() > NAME_LEN || held_.size() >= kNamedLocksOfSessionMax) return false;
    if (!is_shared() || !membership().is_active()) return false;
    return local<Item_func_is_used_lock>() != static_cast<longlong>(thd_->thread_id);
  }

  // The registrar finds the cycles through other servers only if it knows of every waiter. So a session claims the name
  // there before it takes it here. False: it must wait here first, for a holder that the registrar does not know.
  Result<bool> queue_at_registrar(Time deadline) {
    if (Failure f = membership().await_current(thd_)) return f;
    auto lock = std::make_unique<ClusterLock>(thd_, servers::Claim{.resources = {{servers::Space::name, {}, name_}}});
    const Failure failure = await_in_both_places(*lock, deadline);
    if (failure.error == Error::no_write_right) return false;
    if (failure) return failure;
    const Value here = get_here(kLocalTurnSeconds);
    if (!here) return Error::cancelled;
    if (here == 1) held_[name_] = std::move(lock);
    return here == 1;
  }

  // While a session of this server has the name, MariaDB sees the wait, too, and finds cycles through its own locks.
  Failure await_in_both_places(ClusterLock& lock, Time deadline) {
    const char* stage = thd_proc_info(thd_, "User lock");
    SCOPE_EXIT([&] { thd_proc_info(thd_, stage); });
    for (;;) {
      Time turn = std::min(kRegistrarTurn, deadline - os::monotonic_now());
      if (local<Item_func_is_used_lock>()) {
        const Value here = get_here(std::min(kLocalTurnSeconds, seconds_until(deadline)));
        if (!here) return {Error::cancelled, {}};  // by KILL, or MariaDB has reported a deadlock
        if (here == 1) local<Item_func_release_lock>();
        turn = 0;
      }
      Failure failure = lock.await(turn, "User lock");
      if (failure.error != Error::row_locked || os::monotonic_now() >= deadline) return failure;
    }
  }

  bool is_shared() const { return settings::shares_locks(thd_) && !thd_->slave_thread; }
  bool has_lost_it() const { return held_.at(name_)->is_lost(); }

  Value holder_elsewhere() const {
    if (!is_shared() || !membership().is_active()) return std::nullopt;
    const auto verdict = ClusterLock::ask(thd_, {{servers::Space::name, {}, name_}});
    if (!verdict || verdict->state != servers::Verdict::State::blocked) return std::nullopt;
    return verdict->connection;
  }

  // A lost lock stays with the session until it has a new one.
  Failure take_in_cluster(Time began, double timeout) {
    if (!membership().is_active()) return {Error::unreachable, connections().trouble()};
    if (held_.size() >= kNamedLocksOfSessionMax)
      return {Error::not_supported, fmt::format("a session holds at most {} named locks", kNamedLocksOfSessionMax)};
    if (Failure f = membership().await_current(thd_)) return f;
    auto lock = std::make_unique<ClusterLock>(thd_, servers::Claim{.resources = {{servers::Space::name, {}, name_}}});
    if (Failure f = lock->await(deadline_of(began, timeout) - os::monotonic_now(), "User lock")) return f;
    held_[name_] = std::move(lock);
    return {};
  }

  THD* thd_;
  const std::string name_;
  SessionLocks::NamedLocks& held_;
  Item* items_;
};

class NamedLockItem final : public Item_func_lock {
 public:
  template <class... Arguments>
  NamedLockItem(THD* thd, LockFunction function, Arguments... arguments)
      : Item_func_lock(thd, arguments...), function_(function) {}

  LEX_CSTRING func_name_cstring() const override {
    const std::string_view text = kLockFunctions.at(static_cast<std::size_t>(function_));
    return {text.data(), text.size()};
  }
  bool fix_length_and_dec(THD* thd) override {
    unsigned_flag = function_ == LockFunction::release_all;
    if (unsigned_flag) return Item_func_lock::fix_length_and_dec(thd);
    max_length = function_ == LockFunction::is_used ? 10 : 1;
    set_maybe_null();
    return false;
  }
  longlong val_int() override {
    const LockCall::Value value = guarded([&] { return evaluate(); });
    null_value = !value;
    return value.value_or(0);
  }

 private:
  bool check_arguments() const override {
    return (arg_count > 0 && args[0]->check_type_general_purpose_string(func_name_cstring())) ||
           (arg_count > 1 && args[1]->check_type_can_return_real(func_name_cstring()));
  }
  Item* shallow_copy(THD* thd) const override { return get_item_copy<NamedLockItem>(thd, this); }

  LockCall::Value evaluate() {
    if (function_ == LockFunction::release_all) return LockCall(current_thd, {}).release_all();
    String buffer;
    const String* given = args[0]->val_str(&buffer);
    std::string text = given != nullptr ? std::string(given->ptr(), given->length()) : "";
    // MariaDB reads a name up to its first zero byte, but such a name is not empty.
    if (text.size() <= NAME_LEN) text.resize(std::min(text.size(), std::max<std::size_t>(text.find('\0'), 1)));
    std::optional<double> timeout;
    if (const double seconds = arg_count > 1 ? args[1]->val_real() : 0; arg_count > 1 && !args[1]->null_value)
      timeout = seconds;
    LockCall call(current_thd, text);
    if (function_ == LockFunction::get) return call.get(timeout);
    if (text.empty()) return std::nullopt;
    if (function_ == LockFunction::release) return call.release();
    const LockCall::Value holder = call.is_used();
    return function_ == LockFunction::is_used ? holder : LockCall::Value(holder ? 0 : 1);
  }

  LockFunction function_;
};

class LockFunctionBuilder final : public FunctionBuilder {
 public:
  LockFunctionBuilder(Native_functions_hash& functions, LockFunction function)
      : FunctionBuilder(functions, kLockFunctions.at(static_cast<std::size_t>(function))), function_(function) {}

 private:
  Item* replace(THD* thd, Item_func& made) const override {
    Item** given = made.arguments();
    if (made.argument_count() == 0) return new (thd->mem_root) NamedLockItem(thd, function_);
    if (made.argument_count() == 1) return new (thd->mem_root) NamedLockItem(thd, function_, given[0]);
    return new (thd->mem_root) NamedLockItem(thd, function_, given[0], given[1]);
  }

  const LockFunction function_;
};

std::deque<LockFunctionBuilder> lock_builders;

}  // namespace

void replace_lock_functions() {
  for (Native_functions_hash* functions : tables_of_functions()) {
    for (std::size_t f = 0; f < kLockFunctions.size(); f++)
      lock_builders.emplace_back(*functions, static_cast<LockFunction>(f));
  }
}

void restore_lock_functions() { lock_builders.clear(); }

void release_ended_names(THD* thd) {
  if (thd->get_command() != COM_RESET_CONNECTION && thd->get_command() != COM_CHANGE_USER) return;
  if (Session* session = Session::existing(thd); session != nullptr && thd->ull_hash.records == 0)
    session->locks().named().clear();
}

}  // namespace ndb::mariadb
