// Evaluates parts of a statement before MariaDB does, without any trace.
#pragma once
#include "server.h"

#include <span>

namespace ndb::mariadb {

bool is_given(Item* item);  // a literal, a parameter, or a variable of a stored program
// Whether it has one value during the statement, and evaluating it has no effect besides warnings.
bool is_plain_constant(Item* item);
Item* without_cache(Item* item);  // a cache would keep MariaDB from giving these warnings later

// While it exists, warnings and errors are only noted.
class TrialConversion final : public Internal_error_handler {
 public:
  explicit TrialConversion(THD* thd) : thd_(thd), checks_(thd, CHECK_FIELD_WARN), cut_fields_(thd->cuted_fields) {
    thd->push_internal_handler(this);
  }
  ~TrialConversion() override {
    thd_->pop_internal_handler();
    thd_->cuted_fields = cut_fields_;
  }
  TrialConversion(const TrialConversion&) = delete;
  TrialConversion& operator=(const TrialConversion&) = delete;

  bool clean() const { return clean_; }
  bool handle_condition(THD*, uint, const char*, Sql_condition::enum_warning_level*, const char*,
                        Sql_condition**) override {
    clean_ = false;
    return true;
  }

 private:
  THD* thd_;
  Check_level_instant_set checks_;
  ha_rows cut_fields_;
  bool clean_ = true;
};

// Expressions that have one value for each row of their columns, and no effect besides warnings.
class PlainExpressions {
 public:
  [[nodiscard]] bool add(Item* item);  // false: it is not plain, and the object has no further use
  std::span<Field* const> columns() const { return columns_; }
  // Undoes what their evaluation for other rows has left in them. REQUIRES: the present rows are back.
  void restore() const;

 private:
  bool add(Item* item, int depth);

  std::vector<Field*> columns_;
  std::vector<Item*> column_items_;
};

}  // namespace ndb::mariadb
