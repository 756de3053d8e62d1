#include "sinks.h"

#include <cstdio>
#include <vector>

#include "base/text.h"
#include "load/csv.h"
#include "load/json_rows.h"
#include "store/text.h"
#include "load/tsv.h"
#include "text/json.h"

namespace ndb::tool {

namespace {

using sql::Cell;

constexpr std::size_t kRowsMeasured = 1000;  // a table's widths come from its first rows

void put(const std::string& s) { std::fwrite(s.data(), 1, s.size(), stdout); }

bool number(const Cell& c) {
  return c.kind == Cell::Kind::integer || c.kind == Cell::Kind::real || c.kind == Cell::Kind::decimal;
}

// JSON readers parse numbers as doubles, which would change a number with more digits.
constexpr std::ptrdiff_t kDoubleDigits = 15;
std::ptrdiff_t digits(Bytes number) {
  return std::count_if(number.begin(), number.end(), [](char c) { return c >= '0' && c <= '9'; });
}

// A value as the formats for programs have it, before quotes and escapes. REQUIRES: not null.
std::string text_of(const Cell& c) {
  std::string text;
  if (c.kind == Cell::Kind::real)
    store::put_real(c.real, &text);
  else if (c.kind == Cell::Kind::blob)
    store::put_hex(c.bytes, &text);
  else
    text = c.bytes;
  return text;
}

// Columns on a terminal: code points, not bytes.
std::size_t width(const std::string& s) {
  std::size_t n = 0;
  for (char c : s) n += (static_cast<unsigned char>(c) & 0xc0) != 0x80 ? 1 : 0;
  return n;
}

class TablePrinter : public Printer {
 public:
  void columns(const std::vector<std::string>& names) override {
    names_ = names;
    rows_.clear();
    shown_ = false;
  }
  void row(const std::vector<Cell>& cells) override {
    std::vector<std::string> r;
    std::vector<bool> right;
    for (const Cell& c : cells) {
      std::string text = c.kind == Cell::Kind::null   ? "NULL"
                         : c.kind == Cell::Kind::blob ? "x'" + text_of(c).substr(2) + "'"
                                                      : std::string(c.bytes);
      for (char& ch : text) {
        if (static_cast<unsigned char>(ch) < ' ') ch = ' ';
      }
      r.push_back(std::move(text));
      right.push_back(number(c));
    }
    rows_.push_back(std::move(r));
    right_.push_back(std::move(right));
    if (rows_.size() == kRowsMeasured) show();
  }
  void done() override {
    if (!names_.empty()) show();
    names_.clear();
  }
  void statement_done(std::int64_t) override { std::fflush(stdout); }
  void statement_failed() override {
    names_.clear();
    rows_.clear();
    right_.clear();
  }

 private:
  void show() {
    if (!shown_) {
      widths_.clear();
      for (const auto& n : names_) widths_.push_back(width(n));
    }
    for (const auto& r : rows_) {
      for (std::size_t i = 0; i < r.size(); i++) widths_[i] = std::max(widths_[i], width(r[i]));
    }
    if (!shown_) {
      line(names_, std::vector<bool>(names_.size()));
      std::string rule;
      for (std::size_t i = 0; i < widths_.size(); i++) rule += (i ? "  " : "") + std::string(widths_[i], '-');
      put(rule + "\n");
    }
    shown_ = true;
    for (std::size_t i = 0; i < rows_.size(); i++) line(rows_[i], right_[i]);
    rows_.clear();
    right_.clear();
  }
  void line(const std::vector<std::string>& cells, const std::vector<bool>& right) {
    std::string out;
    for (std::size_t i = 0; i < cells.size(); i++) {
      const std::string blanks(widths_[i] - std::min(widths_[i], width(cells[i])), ' ');
      if (i) out += "  ";
      out += right[i] ? blanks + cells[i] : i + 1 < cells.size() ? cells[i] + blanks : cells[i];
    }
    put(out + "\n");
  }
  std::vector<std::string> names_;
  std::vector<std::vector<std::string>> rows_;
  std::vector<std::vector<bool>> right_;
  std::vector<std::size_t> widths_;
  bool shown_ = false;
};

// A line of names, then one a row.
class LinePrinter : public Printer {
 public:
  struct Format {
    char delimiter;
    Bytes null, line_end;
    void (*put)(std::string* out, Bytes text);
  };
  explicit LinePrinter(Format f) : format_(f) {}
  void columns(const std::vector<std::string>& names) override {
    line(names, [&](const std::string& name, std::string* out) { format_.put(out, name); });
  }
  void row(const std::vector<Cell>& cells) override {
    line(cells, [&](const Cell& c, std::string* out) {
      if (c.kind == Cell::Kind::null)
        *out += format_.null;
      else
        format_.put(out, text_of(c));
    });
  }
  void statement_done(std::int64_t) override { std::fflush(stdout); }

 private:
  template <class T, class Put>
  void line(const std::vector<T>& values, Put put_value) {
    line_.clear();
    for (const T& v : values) {
      if (&v != &values.front()) line_ += format_.delimiter;
      put_value(v, &line_);
    }
    put(line_ += format_.line_end);
  }
  Format format_;
  std::string line_;
};

class JsonPrinter : public Printer {
 public:
  void columns(const std::vector<std::string>& names) override {
    names_.clear();
    for (const std::string& name : names) {  // readers of JSON keep only one of two members with the same name
      std::string unique = name;
      for (int n = 1; std::ranges::count(names_, unique) > 0; n++) unique = fmt::format("{}:{}", name, n);
      names_.push_back(std::move(unique));
    }
    std::string out = "{\"format_version\":1,\"rows\":[";
    put(out);
    open_ = true;
    first_ = true;
  }
  void row(const std::vector<Cell>& cells) override {
    std::string out = first_ ? "{" : ",{";
    first_ = false;
    for (std::size_t i = 0; i < cells.size(); i++) {
      const Cell& c = cells[i];
      if (i) out += ',';
      text::quote_json(&out, names_[i]);
      out += ':';
      if (c.kind == Cell::Kind::null)
        out += "null";
      else if (number(c) && (c.kind == Cell::Kind::real || digits(c.bytes) <= kDoubleDigits))
        out += text_of(c);
      else
        loading::put_json(&out, text_of(c));
    }
    put(out + "}");
  }
  void statement_done(std::int64_t changes) override {
    if (open_)
      put(fmt::format("],\"changed\":{}}}\n", changes > 0));
    else
      put(fmt::format("{{\"format_version\":1,\"changed\":{},\"changes\":{}}}\n", changes > 0 ? "true" : "false",
                      changes));
    open_ = false;
    std::fflush(stdout);
  }
  // The unfinished output stays truncated, so that it is not taken for complete; the next statement starts a new line.
  void statement_failed() override {
    if (open_) put("\n");
    open_ = false;
  }

 private:
  std::vector<std::string> names_;
  bool open_ = false, first_ = true;
};

}  // namespace

std::unique_ptr<Printer> make_printer(const std::string& format) {
  if (format == "table") return std::make_unique<TablePrinter>();
  if (format == "csv") return std::make_unique<LinePrinter>(LinePrinter::Format{',', "", "\r\n", loading::put_csv});
  if (format == "tsv") {
    return std::make_unique<LinePrinter>(LinePrinter::Format{'\t', loading::kTsvNull, "\n", loading::put_tsv});
  }
  if (format == "json") return std::make_unique<JsonPrinter>();
  return nullptr;
}

}  // namespace ndb::tool
