/*
 * Decides who announces next. First all peers arrive. Then the seats take turns, so the next peer is always the one that has been
 * silent longest. In each cycle of announces, the first stops a peer, the middle one starts its successor, and the others are re-announces.
 */
#ifndef SCHEDULE_H
#define SCHEDULE_H

#include <math.h>

#include "population.h"

enum event { NO_EVENT = 0, STARTED = 2, STOPPED = 3 }; /* BEP 15 */

struct announce {
  struct peer peer;
  enum event event;
};

struct seat {
  float answered_at; /* when its last announce was answered; infinite while one is in flight */
  uint16_t generation;
  bool is_taken;
};

static struct {
  struct seat *seats;
  uint32_t cycle;
  uint32_t arrived;
  uint32_t step; /* within the cycle */
  uint32_t turn; /* the next seat */
  uint32_t vacant;
  uint32_t present;
} schedule;

static struct peer peer_at(uint32_t seat) { return (struct peer){seat, schedule.seats[seat].generation}; }

static struct announce next_announce(void) {
  if (schedule.arrived < population.seats) return (struct announce){{schedule.arrived, 0}, STARTED};
  if (schedule.step != schedule.cycle / 2) return (struct announce){peer_at(schedule.turn), schedule.step == 0 ? STOPPED : NO_EVENT};
  struct peer successor = peer_at(schedule.vacant);
  successor.generation++;
  return (struct announce){successor, STARTED};
}

/* Call this when the result of `next_announce` is sent. */
static void advance(struct announce announce) {
  struct peer peer = announce.peer;
  schedule.seats[peer.seat] = (struct seat){INFINITY, (uint16_t)peer.generation, announce.event != STOPPED};
  if (announce.event != NO_EVENT) {
    int change = announce.event == STARTED ? 1 : -1;
    count_peer(peer, change);
    schedule.present += (uint32_t)change;
  }
  if (schedule.arrived < population.seats) {
    schedule.arrived++;
    return;
  }
  if (announce.event == STOPPED) schedule.vacant = peer.seat;
  if (announce.event != STARTED) schedule.turn = (schedule.turn + 1) % population.seats;
  schedule.step = (schedule.step + 1) % schedule.cycle;
}

#endif
