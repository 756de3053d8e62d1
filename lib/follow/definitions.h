// Applies the source's changes of definitions in order, one order to a management server at a time.
//
// Exactly once: the applier makes its position and the number of the next event durable before each order. After a
// crash, only that event can be half done. An order names the catalog that it was derived from, so a late copy of it is
// refused.
#pragma once
#include "follow/without_events.h"

namespace ndb::follow {

class Definitions {
 public:
  explicit Definitions(Target& target) : target_(target), guesser_(target) {}

  Failure take(feed::Event e);
  Failure open();                                                // the input has reached the position
  Result<Order> next();                                          // finishes events until one needs an order
  void carried_out(const Order& order, const Failure& refusal);  // only an optional one may be refused
  text::Keys provenance(const Order& order) const;
  Failure explain(const Failure& refusal) const;
  Result<Way> way(const feed::Event& last) const;  // of the rows that follow this event

 private:
  Result<Order> follow(const feed::Event& e);
  Result<Order> follow_table(const feed::Event& e);
  Order follow_database(const feed::Event& e);

  Target& target_;
  Guesser guesser_;
  bool opened_ = false;
  std::uint64_t last_number_ = 0;
  std::map<std::string, feed::Event> databases_;  // until it is opened
};

}  // namespace ndb::follow
