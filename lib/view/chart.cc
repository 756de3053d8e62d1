#include "view/chart.h"

#include <algorithm>
#include <cmath>

#include "view/numbers.h"
#include "view/svg.h"

namespace ndb::view {

namespace {

constexpr double kPlot = 700, kLeftMargin = 52, kHeight = 104, kTitle = 48, kAxis = 28;

std::string unit_text(Chart::Unit unit, double v) {
  if (unit == Chart::Unit::microseconds) return show_us(static_cast<std::uint64_t>(std::llround(v)));
  if (v >= 1e6) return short_number(v / 1e6) + "M";
  if (v >= 10000) return short_number(v / 1e3) + "k";
  return show_count(static_cast<std::uint64_t>(std::llround(v)));
}

// 1, 2 or 5 times a power of ten, at least `least`.
double round_step(double least) {
  double step = std::pow(10, std::floor(std::log10(std::max(least, 1e-9))));
  for (const double factor : {1.0, 2.0, 5.0, 10.0}) {
    if (step * factor >= least) return step * factor;
  }
  return step * 10;
}

// Latencies differ by powers of ten, everything else is counted from zero.
class Scale {
 public:
  Scale(const Chart& c, double top) : top_(top), log_(c.unit == Chart::Unit::microseconds) {
    double most = log_ ? 100 : 4, least = 1e9;
    for (const Chart::Series& s : c.series) {
      for (const double v : s.values) {
        most = std::max(most, v);
        if (v > 0) least = std::min(least, v);
      }
    }
    if (log_) {
      low_ = std::floor(std::log10(std::clamp(least, 1.0, most)));
      high_ = std::max(std::ceil(std::log10(most)), low_ + 1);
      for (double e = low_; e <= high_; e++) ticks_.push_back(std::pow(10, e));
      while (ticks_.size() > 5) {  // every second one
        for (std::size_t i = ticks_.size(); i-- > 0;) {
          if (i % 2 == 1) ticks_.erase(ticks_.begin() + static_cast<std::ptrdiff_t>(i));
        }
      }
    } else {
      const double step = round_step(most / 3);
      high_ = std::ceil(most / step) * step;
      for (double v = 0; v <= high_ * 1.001; v += step) ticks_.push_back(v);
    }
  }
  const std::vector<double>& ticks() const { return ticks_; }
  double y(double v) const {
    const double at = log_ ? std::log10(std::max(v, std::pow(10, low_))) : v;
    return top_ + kHeight * (1 - std::clamp((at - low_) / (high_ - low_), 0.0, 1.0));
  }

 private:
  double top_, low_ = 0, high_ = 1;
  bool log_;
  std::vector<double> ticks_;
};

void draw(Svg& svg, const Chart& c, const std::vector<double>& x, double top) {
  const Scale scale(c, top);
  svg.text(-kLeftMargin, top - 14, c.title, "ink strong");
  for (const double v : scale.ticks()) {
    svg.line(0, scale.y(v), kPlot, scale.y(v));
    svg.text(-8, scale.y(v) + 4, unit_text(c.unit, v), "soft right");
  }
  std::vector<double> ends;
  for (std::size_t i = 0; i < c.series.size(); i++) {
    const std::vector<double>& values = c.series[i].values;
    std::string points;
    double end = top + kHeight;
    for (std::size_t k = 0; k < values.size() && k < x.size(); k++) {
      if (c.unit == Chart::Unit::microseconds && values[k] == 0) continue;  // no requests, rather than fast ones
      end = scale.y(values[k]);
      points += (points.empty() ? "" : " ") + short_number(x[k]) + "," + short_number(end);
    }
    const char* const colour = i == 0 ? "accent" : "second";
    svg.curve(points, colour);
    if (!ends.empty() && std::abs(end - ends.back()) < 15) end = ends.back() + (end >= ends.back() ? 15 : -15);
    ends.push_back(end);
    svg.text(kPlot + 8, end + 4, c.series[i].name, colour);
  }
}

}  // namespace

std::string charts_svg(const std::vector<double>& times_s, const std::vector<Chart>& charts,
                       const std::vector<Band>& bands, bool ago) {
  Svg svg(kPlot);
  const double begin = times_s.empty() ? 0 : times_s.front();
  const double span = times_s.empty() ? 1 : std::max(times_s.back() - begin, 0.001);
  const auto x_of = [&](double t) { return kPlot * std::clamp((t - begin) / span, 0.0, 1.0); };
  std::vector<double> x;
  for (const double t : times_s) x.push_back(x_of(t));
  const double first = bands.empty() ? 30 : 56;
  const double bottom = first + (kHeight + kTitle) * static_cast<double>(charts.size()) - kTitle;
  for (std::size_t i = 0; i < bands.size(); i++) {
    const double from = x_of(bands[i].begin_s), to = x_of(bands[i].end_s);
    if (i % 2 == 0) svg.rectangle(from, first - 8, std::max(to - from, 1.0), bottom - first + 8, "band", bands[i].name);
    if (to - from > 7.0 * static_cast<double>(bands[i].name.size()))
      svg.text((from + to) / 2, 12, bands[i].name, "soft middle band-name");
  }
  double top = first;
  for (const Chart& c : charts) {
    draw(svg, c, x, top);
    top += kHeight + kTitle;
  }
  constexpr double kSteps[] = {0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600};
  double step = 3600 * std::ceil(span / 4 / 3600);
  for (const double s : kSteps) {
    if (s < step && s >= span / 4) step = s;
  }
  for (double t = 0; t <= span * 1.0001; t += step) {
    const double at = ago ? kPlot - kPlot * t / span : x_of(begin + t);
    const std::string words = t == 0       ? (ago ? "now" : "0")
                              : step >= 60 ? short_number(t / 60) + " min"
                                           : short_number(t) + " s";
    svg.text(at, bottom + 18, words, t == 0 && !ago ? "soft" : ago && t == 0 ? "soft right" : "soft middle");
  }
  std::string what;
  for (const Chart& c : charts) what += (what.empty() ? "" : "; ") + c.title;
  return svg.done(kPlot, bottom + kAxis, what + ", over time", false);
}

}  // namespace ndb::view
