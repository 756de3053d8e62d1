#include "view/svg.h"

#include <algorithm>
#include <cstdio>

namespace ndb::view {

std::string escape_markup(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '<')
      out += "&lt;";
    else if (c == '>')
      out += "&gt;";
    else if (c == '&')
      out += "&amp;";
    else if (c == '"')
      out += "&quot;";
    else if (static_cast<unsigned char>(c) >= ' ' || c == '\n')
      out += c;
  }
  return out;
}

std::string_view picture_style() {
  return R"(:root{color-scheme:light dark;--ink:#1c2127;--soft:#66707b;--line:#e2e5e9;--paper:#fff;--bar:#a9b4bf;
--accent:#23689b;--second:#b4552d;--bad:#b3261e}
@media(prefers-color-scheme:dark){:root{--ink:#e4e7ea;--soft:#97a1ac;--line:#2c3238;--paper:#14171a;--bar:#56616c;
--accent:#6fb0de;--second:#e2966c;--bad:#f2857d}}
svg{font:12px system-ui,sans-serif;font-variant-numeric:tabular-nums}
svg .ink{fill:var(--ink)}svg .soft{fill:var(--soft)}svg .strong{font-weight:600}svg .right{text-anchor:end}
svg .middle{text-anchor:middle}
svg .line{stroke:var(--line);fill:none}svg .bar{fill:var(--bar)}svg .accent{fill:var(--accent)}
svg .second{fill:var(--second)}svg .band{fill:var(--line);opacity:.45}
svg polyline{fill:none;stroke-width:1.5;stroke-linejoin:round;vector-effect:non-scaling-stroke}
svg polyline.accent{stroke:var(--accent);fill:none}
svg polyline.second{stroke:var(--second);fill:none}
)";
}

std::string short_number(double n) {
  char s[32];
  std::snprintf(s, sizeof s, "%.1f", n);
  std::string_view v = s;
  if (v.ends_with(".0")) v.remove_suffix(2);
  return std::string(v == "-0" ? "0" : v);
}

std::string Svg::across(double x) const {
  return stretched_ == 0 || x < 0 ? short_number(x) : short_number(100 * std::min(x, stretched_) / stretched_) + "%";
}

Svg& Svg::text(double x, double y, std::string_view words, std::string_view classes) {
  out_ += "<text x=\"" + across(x) + "\" y=\"" + short_number(y);
  if (stretched_ != 0 && x > stretched_) out_ += "\" dx=\"" + short_number(x - stretched_);
  out_ += "\" class=\"";
  out_.append(classes).append("\">").append(escape_markup(words)).append("</text>\n");
  return *this;
}

Svg& Svg::rectangle(double x, double y, double width, double height, std::string_view classes, std::string_view title) {
  out_ += "<rect x=\"" + across(x) + "\" y=\"" + short_number(y) + "\" width=\"" + across(width) + "\" height=\"" +
          short_number(height) + "\" class=\"";
  out_.append(classes).append("\"");
  if (title.empty()) {
    out_ += "/>\n";
  } else {
    out_.append("><title>").append(escape_markup(title)).append("</title></rect>\n");
  }
  return *this;
}

Svg& Svg::line(double x1, double y1, double x2, double y2, std::string_view classes) {
  out_ += "<line x1=\"" + across(x1) + "\" y1=\"" + short_number(y1) + "\" x2=\"" + across(x2) + "\" y2=\"" +
          short_number(y2) + "\" class=\"";
  out_.append(classes).append("\"/>\n");
  return *this;
}

Svg& Svg::curve(std::string_view points, std::string_view classes) {
  curves_.append("<polyline points=\"").append(points).append("\" class=\"").append(classes).append("\"/>\n");
  return *this;
}

std::string Svg::done(double width, double height, std::string_view what, bool alone) const {
  const std::string w = short_number(width), h = short_number(height);
  const std::string box = "viewBox=\"0 0 " + w + " " + h + "\"";
  const std::string size = stretched_ == 0 ? box + " width=\"" + w + "\"" : "width=\"100%\"";
  std::string s = "<svg xmlns=\"http://www.w3.org/2000/svg\" " + size + " height=\"" + h + "\" role=\"img\">\n<title>" +
                  escape_markup(what) + "</title>\n";
  if (alone) {
    s.append("<style>").append(picture_style()).append("</style>\n");
    s += "<rect width=\"100%\" height=\"100%\" fill=\"var(--paper)\"/>\n";
  }
  s += out_;
  if (!curves_.empty()) s += "<svg " + box + " preserveAspectRatio=\"none\">\n" + curves_ + "</svg>\n";
  return s + "</svg>\n";
}

}  // namespace ndb::view
