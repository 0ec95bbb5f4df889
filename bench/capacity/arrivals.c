/*
 * Fills a tracker on 127.0.0.1 by UDP: arrivals PORT PEERS CONTENTS IN_FLIGHT NAMED USERS
 *
 * Each peer announces once, with an address and port of its own. The first peers bring one content each. The others join contents
 * with a long tail: half of them go to a sixteenth of the contents. With NAMED = 1, a peer that brings a content seeds it and sends
 * a name. Otherwise one peer in five is a seeder. One socket sends from all addresses (IP_PKTINFO).
 *
 * Unless USERS is 0, the peers are clients of this many users, whose numbers are their passkeys.
 *
 * A connect request every few milliseconds needs no disk, so its longest wait shows the longest pause of the serve thread.
 * Prints one JSON object.
 */
#include "clients.h"

enum { MAX_IN_FLIGHT = 4096, PROBE = MAX_IN_FLIGHT };
static const double RETRY_SECONDS = 1, PROBE_SECONDS = 0.005, STALLED_SECONDS = 600;

struct slot {
  uint32_t peer;
  uint32_t transaction; /* the slot in the low half, a count in the high half */
  double sent_at;       /* 0 if the slot is idle */
};

static struct slot slots[MAX_IN_FLIGHT + 1];

/* Sends the slot's announce, or first a connect request if its address has no connection ID. */
static void ask(uint32_t number) {
  struct slot *slot = &slots[number];
  slot->transaction = ((slot->transaction >> 16) + 1) << 16 | number;
  slot->sent_at = now;
  queue_request(number != PROBE && is_connected(slot->peer), slot->peer, STARTED, slot->transaction);
}

int main(int argc, char **argv) {
  uint32_t in_flight = argc == 7 ? (uint32_t)atol(argv[4]) : 0;
  if (in_flight == 0 || in_flight > MAX_IN_FLIGHT) {
    fprintf(stderr, "usage: arrivals PORT PEERS CONTENTS IN_FLIGHT NAMED USERS, with at most %d in flight\n", MAX_IN_FLIGHT);
    return 2;
  }
  open_socket((uint16_t)atol(argv[1]));
  peers = (uint32_t)atol(argv[2]);
  contents = (uint32_t)atol(argv[3]);
  named = atol(argv[5]) == 1;
  users = (uint32_t)atol(argv[6]);

  read_clock();
  uint32_t next = 0, answered = 0, repeated = 0;
  double began = now, progress_at = now, check_at = now, probe_at = now, longest = 0;
  for (; next < in_flight && next < peers; next++) {
    slots[next].peer = next;
    ask(next);
  }
  while (answered < peers && now - progress_at < STALLED_SECONDS) {
    flush();
    uint8_t replies[BATCH][REPLY_BYTES];
    int count = receive(replies, PROBE_SECONDS);
    read_clock();
    for (int i = 0; i < count; i++) {
      uint32_t action = get32(replies[i]), transaction = get32(replies[i] + 4), number = transaction & 0xffff;
      if (number > PROBE || slots[number].transaction != transaction || slots[number].sent_at == 0) continue;
      struct slot *slot = &slots[number];
      if (number == PROBE) {
        longest = larger(longest, now - slot->sent_at);
        probe_at = now + PROBE_SECONDS;
        slot->sent_at = 0;
      } else if (action == CONNECT) {
        keep_connection(slot->peer, replies[i]);
        ask(number);
      } else if (action == ANNOUNCE) {
        answered++;
        progress_at = now;
        slot->sent_at = 0;
        if (next == peers) continue;
        slot->peer = next++;
        ask(number);
      }
    }
    if (slots[PROBE].sent_at == 0 ? now >= probe_at : now - slots[PROBE].sent_at > 5 * RETRY_SECONDS) {
      if (slots[PROBE].sent_at != 0) longest = larger(longest, now - slots[PROBE].sent_at);
      ask(PROBE);
    }
    if (now < check_at) continue;
    check_at = now + RETRY_SECONDS / 4;
    for (uint32_t number = 0; number < in_flight; number++) {
      if (slots[number].sent_at == 0 || now - slots[number].sent_at < RETRY_SECONDS) continue;
      repeated++;
      ask(number);
    }
  }
  printf("{\"answered\":%u,\"repeated\":%u,\"seconds\":%.2f,\"longestWaitMs\":%.1f}\n", answered, repeated, now - began, longest * 1e3);
  return 0;
}
