// Work between a statement's end and its answer, for a statement that never calls the engine, and for a login.
#pragma once
#include "server.h"

#include "guard.h"

namespace ndb::mariadb {

// It takes the place of the session's own text protocol, and differs from it in nothing else.
class HeldAnswer final : public Protocol_text {
 public:
  HeldAnswer(THD* session, void (*work)(THD*), bool (*admits_result)(THD*))
      : Protocol_text(session), work_(work), admits_result_(admits_result) {
    if (thd->protocol == &thd->protocol_text) thd->protocol = this;
  }
  ~HeldAnswer() override {
    if (thd->protocol == this) thd->protocol = &thd->protocol_text;
  }
  HeldAnswer(const HeldAnswer&) = delete;
  HeldAnswer& operator=(const HeldAnswer&) = delete;

 private:
  bool send_ok(uint status, uint, ulonglong rows, ulonglong insert_id, const char* message) override {
    const bool goes_on = (status & SERVER_MORE_RESULTS_EXISTS) != 0 && thd->killed == NOT_KILLED;
    contain([this] { work_(thd); });
    const Diagnostics_area& outcome = *thd->get_stmt_da();
    if (!outcome.is_error())
      return Protocol_text::send_ok(status, outcome.unsafe_statement_warn_count(), rows, insert_id, message);
    if (goes_on) cancel_rest_of_query();
    return Protocol_text::send_error(outcome.sql_errno(), outcome.message(), outcome.get_sqlstate());
  }
  bool send_error(uint code, const char* message, const char* state) override {
    if (std::exchange(is_rest_cancelled_, false)) return false;
    const Diagnostics_area& outcome = *thd->get_stmt_da();
    if (!outcome.is_error()) return Protocol_text::send_error(code, message, state);
    contain([this] { work_(thd); });
    return Protocol_text::send_error(outcome.sql_errno(), outcome.message(), outcome.get_sqlstate());
  }
  bool send_result_set_metadata(List<Item>* columns, uint flags) override {
    if (!guarded([this] { return admits_result_(thd); }, false)) return true;
    return Protocol_text::send_result_set_metadata(columns, flags);
  }

  // MariaDB has already decided to go on, but an error is the last answer that the client reads. So the next statement
  // gets a syntax error, which is not sent.
  void cancel_rest_of_query() {
    char* end = thd->query() + thd->query_length();
    is_rest_cancelled_ = *end == ';';
    if (is_rest_cancelled_) end[1] = ')';
  }

  bool is_rest_cancelled_ = false;
  void (*work_)(THD*);
  bool (*admits_result_)(THD*);
};

}  // namespace ndb::mariadb
