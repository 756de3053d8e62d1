// A builder that takes the place of MariaDB's in one table of native functions, for as long as it exists.
// Its construction and its destruction REQUIRE: no session runs.
#pragma once
#include "server.h"

#include <item_create.h>

extern Native_functions_hash native_functions_hash_oracle;

namespace ndb::mariadb {

inline std::array<Native_functions_hash*, 2> tables_of_functions() {
  return {&native_functions_hash, &native_functions_hash_oracle};
}

class FunctionBuilder : public Create_func {
 public:
  FunctionBuilder(Native_functions_hash& functions, std::string_view name)
      : functions_(functions),
        original_(reinterpret_cast<Native_func_registry*>(
            my_hash_search(&functions, reinterpret_cast<const uchar*>(name.data()), name.size()))) {
    NDB_CHECK(original_ != nullptr);
    own_ = {original_->name, this};
    functions_.remove(original_, 1);
    functions_.append(&own_, 1);
  }
  ~FunctionBuilder() override {
    if (functions_.records != 0 && !functions_.remove(&own_, 1)) functions_.append(original_, 1);
  }
  FunctionBuilder(const FunctionBuilder&) = delete;
  FunctionBuilder& operator=(const FunctionBuilder&) = delete;

  // The original tests the arguments, and marks the statement as one with side effects.
  Item* create_func(THD* thd, const LEX_CSTRING* name, List<Item>* arguments) final {
    auto* made = static_cast<Item_func*>(original_->builder->create_func(thd, name, arguments));
    return made != nullptr ? replace(thd, *made) : nullptr;
  }

 private:
  virtual Item* replace(THD* thd, Item_func& made) const = 0;

  Native_functions_hash& functions_;
  const Native_func_registry* original_;
  Native_func_registry own_{};
};

}  // namespace ndb::mariadb
