// Drawings for browsers: elements of SVG in the style that all pictures and pages share. One typeface, two accents,
// light and dark; nothing is loaded from elsewhere. Classes: ink, soft (text); line, bar, accent, second (shapes);
// right, middle (alignment), strong.
#pragma once
#include <string>
#include <string_view>

namespace ndb::view {

std::string escape_markup(std::string_view text);
// The colours and shapes of all classes, for a <style> element.
std::string_view picture_style();

class Svg {
 public:
  Svg() = default;
  // A drawing that takes the width of its place on a page, while its letters keep their size: x from 0 to `width` is
  // stretched. What lies outside that range keeps its distance from the edge, so the page must leave room there.
  explicit Svg(double width) : stretched_(width) {}

  // Coordinates are pixels from the upper left.
  Svg& text(double x, double y, std::string_view words, std::string_view classes = "soft");
  Svg& rectangle(double x, double y, double width, double height, std::string_view classes,
                 std::string_view title = {});
  Svg& line(double x1, double y1, double x2, double y2, std::string_view classes = "line");
  Svg& curve(std::string_view points, std::string_view classes);  // "x,y x,y .."
  // `alone`: a file of its own, with its style. `what`: for those who cannot see it.
  std::string done(double width, double height, std::string_view what, bool alone) const;

 private:
  std::string across(double x) const;

  double stretched_ = 0;
  std::string out_, curves_;
};

std::string short_number(double n);  // "12.5", without zeros at the end

}  // namespace ndb::view
