// A page for browsers: one file that needs no other, in the style of the pictures (svg.h). All words are escaped.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace ndb::view {

class Html {
 public:
  struct Row {
    std::vector<std::string> cells;
    std::string_view of_class{};  // soft, warning, critical
  };

  Html(std::string_view title, bool renews);
  Html& add(std::string_view element, std::string_view words, std::string_view of_class = {});
  Html& picture(std::string_view svg);  // it scrolls if it is wider than the screen
  Html& charts(std::string_view svg);   // of charts_svg()
  // Names that begin with '#' head columns of numbers. On a narrow screen, each row of a table with more than three
  // columns becomes a paragraph that names its cells.
  Html& table(const std::vector<std::string_view>& names, const std::vector<Row>& rows);
  std::string take() { return std::move(out_); }

 private:
  void cell(std::string_view name, std::string words, std::string_view of_class);

  std::string out_;
};

}  // namespace ndb::view
