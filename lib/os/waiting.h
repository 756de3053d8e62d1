// What a thread waits for, so that a tool can say it after two seconds.
//
//   const os::Waiting waiting("for node 3 to end");
//   while (runs(3)) os::Waiting::sleep(100 * kMillisecond);
//
// Code that blocks calls look() several times a second; requests to management servers and the client's waits do.
// Each Waiting is told once. Nothing is told in a program that has not called tell_with(), as in a library's user.
#pragma once
#include <string>
#include <string_view>

#include "base/ids.h"

namespace ndb::os {

class Waiting {
 public:
  static constexpr Time kSilenceMax = 2 * kSecond;
  static constexpr Time kLookEvery = 100 * kMillisecond;

  // `what` completes "waiting ..". `for_long`: how long the wait has lasted already.
  explicit Waiting(std::string what, Time for_long = 0);
  ~Waiting();  // REQUIRES: in the same thread, and in the reverse order of construction
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;
  void now_for(std::string what) { what_ = std::move(what); }

  static void look();
  static void sleep(Time duration);  // looks meanwhile
  // REQUIRES: before other threads start.
  static void tell_with(void (*tell)(std::string_view sentence));

 private:
  std::string what_;
  Time since_;
  Waiting* outer_;
  bool told_ = false;
};

}  // namespace ndb::os
