// The lines for the changed rows of one definition of a table. All that they share is prepared once, because a busy
// cluster changes a million rows a second.
#pragma once
#include <array>
#include <string>
#include <vector>

#include "feed/batch.h"
#include "output.h"

namespace ndb::changes {

class RowLines {
 public:
  RowLines(const feed::Table& table, bool json, bool before);
  bool is_for(const feed::Table& table) const { return table.definition == table_.definition; }
  void put(const feed::Change& c, Output& out);  // or its run. REQUIRES: is_for(*c.table)

 private:
  // Short texts are copied in one piece of a fixed size.
  class Label {
   public:
    static constexpr std::size_t kPiece = 32;
    Label() = default;
    explicit Label(std::string text) : bytes_(text.size()), padded_(std::move(text)) {
      padded_.resize(bytes_ + kPiece);
    }
    std::size_t room() const { return padded_.size(); }
    char* put(char* to) const;

   private:
    std::size_t bytes_ = 0;
    std::string padded_;
  };
  struct Field {
    Label label;  // all between the previous value and this one
    std::uint16_t column = 0;
    std::uint8_t integer_bytes = 0;  // 0: it is no integer at a fixed place
    bool is_signed = false;
    std::uint16_t slot = 0, null_bit = 0;
  };
  using Part = std::vector<Field>;  // the key, or a row
  Part part_of(const std::vector<std::uint16_t>& columns, const std::string& opening);
  void begin_epoch(Epoch epoch);
  void put_row(const feed::Change& c, Output& out);
  // These write at `to`, in the room that `out` has at its end, and return where the line goes on.
  char* put_head(const feed::Change& c, char* to);
  char* put_key(Bytes key, char* to, Output& out);
  char* put_part(const Part& part, Bytes image, char* to, Output& out);
  char* put_value(const Field& f, const store::Value& v, char* to, Output& out);

  const feed::Table table_;
  const bool json_, before_;
  std::size_t room_ = 0;  // for all of a line but the values that put_value() writes
  Part key_, row_, old_row_;
  Epoch epoch_ = 0;
  std::array<Label, 3> heads_;  // of epoch_, by operation, up to the transaction
  std::uint64_t session_ = 0;
  std::array<char, 16> session_digits_;
  std::string value_, text_;
};

}  // namespace ndb::changes
