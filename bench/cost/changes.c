/*
 * Keeps a tracker busy that ../capacity/arrivals.c has filled: changes PORT PEERS CONTENTS RATE REANNOUNCES
 *
 * It sends RATE announces per second, evenly spaced, and sleeps in between. Of every ten, REANNOUNCES come from the peers that have been
 * silent longest. The others alternate: a new peer starts, and the oldest one stops. Nothing is sent twice.
 *
 * After SIGTERM it waits for the last replies, and prints one JSON object.
 */
#include <signal.h>

#include "../capacity/clients.h"
#include "../load/histogram.h"

enum { SLOTS = 1 << 18 };
static const double DRAIN_SECONDS = 5;

static struct slot {
  uint32_t transaction;
  uint32_t peer;
  enum event event;
  double sent_at; /* 0 once it is answered */
} slots[SLOTS];

static uint32_t sent, started, stopped, reannounced, next_silent;
static struct histogram latencies;
static volatile sig_atomic_t is_ending;

static void end(int signal_number) { is_ending = signal_number; }

static void ask(const struct slot *slot) { queue_request(is_connected(slot->peer), slot->peer, slot->event, slot->transaction); }

static void send_next(bool reannounces) {
  struct slot *slot = &slots[sent % SLOTS];
  if (reannounces) {
    if (next_silent >= peers) next_silent = stopped;
    *slot = (struct slot){sent, next_silent++, NO_EVENT, now};
    reannounced++;
  } else if (started == stopped) {
    *slot = (struct slot){sent, peers + started++, STARTED, now};
  } else {
    *slot = (struct slot){sent, stopped++, STOPPED, now};
  }
  sent++;
  ask(slot);
}

static void exchange_until(double deadline) {
  flush();
  uint8_t replies[BATCH][REPLY_BYTES];
  int count = receive(replies, deadline - now);
  read_clock();
  for (int i = 0; i < count; i++) {
    uint32_t action = get32(replies[i]), transaction = get32(replies[i] + 4);
    struct slot *slot = &slots[transaction % SLOTS];
    if (slot->transaction != transaction || slot->sent_at == 0) continue;
    if (action == CONNECT) {
      keep_connection(slot->peer, replies[i]);
      ask(slot);
    } else if (action == ANNOUNCE) {
      record(&latencies, (uint64_t)((now - slot->sent_at) * 1e9));
      slot->sent_at = 0;
    }
  }
}

int main(int argc, char **argv) {
  double rate = argc == 6 ? atof(argv[4]) : 0;
  if (rate <= 0) {
    fprintf(stderr, "usage: changes PORT PEERS CONTENTS RATE REANNOUNCES, with a rate above 0\n");
    return 2;
  }
  open_socket((uint16_t)atol(argv[1]));
  peers = (uint32_t)atol(argv[2]);
  contents = (uint32_t)atol(argv[3]);
  uint32_t reannounces = (uint32_t)atol(argv[5]);
  signal(SIGTERM, end);

  read_clock();
  for (double began = now; !is_ending; exchange_until(began + sent / rate))
    while (began + sent / rate <= now) send_next(sent % 10 < reannounces);
  for (double deadline = now + DRAIN_SECONDS; latencies.total < sent && now < deadline;) exchange_until(deadline);
  printf("{\"sent\":%u,\"answered\":%u,\"reannounced\":%u,\"medianMs\":%.3f,\"p99Ms\":%.3f}\n", sent, (uint32_t)latencies.total,
         reannounced, percentile_us(&latencies, 0.5) / 1e3, percentile_us(&latencies, 0.99) / 1e3);
  return 0;
}
