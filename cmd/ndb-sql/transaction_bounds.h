// Which statements of a script begin and end a transaction, whether or not they were run.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "sql/tokens.h"

namespace ndb::tool {

class TransactionBounds {
 public:
  static bool begins(const std::string& statement) {
    const auto first = sql::words(statement, 1);
    return !first.empty() && (first[0] == "BEGIN" || first[0] == "START");
  }

  // Sees each statement once. `inside`: a transaction has begun before it. True: the statement ends it.
  bool ends(const std::string& statement, bool inside) {
    if (!inside) savepoints_.clear();
    std::vector<std::string> w = sql::words(statement, 6);
    std::erase(w, ";");
    if (w.empty()) return false;
    const std::string name = lowered(sql::unquoted(w.back()));
    const auto named = std::find(savepoints_.rbegin(), savepoints_.rend(), name).base();  // behind it
    const bool known = named != savepoints_.begin();
    if (w[0] == "SAVEPOINT" && (!inside || !savepoints_.empty())) savepoints_.push_back(name);
    if (w[0] == "RELEASE" && known) {
      savepoints_.erase(named - 1, savepoints_.end());
      return savepoints_.empty();
    }
    if (w[0] != "ROLLBACK" || std::ranges::count(w, "TO") == 0)
      return w[0] == "COMMIT" || w[0] == "END" || w[0] == "ROLLBACK";
    if (known) savepoints_.erase(named, savepoints_.end());
    return false;
  }

 private:
  std::vector<std::string> savepoints_;  // of a transaction that the first of them has begun
};

}  // namespace ndb::tool
