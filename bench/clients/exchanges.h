/* An exchange is a connect, followed by an announce or a scrape. It starts again until it is answered. */
#ifndef EXCHANGES_H
#define EXCHANGES_H

#include "../load/histogram.h"
#include "packets.h"
#include "socket.h"

/* It divides 2^32, so a transaction ID modulo this number stays the index of its exchange. */
enum { MOST_IN_FLIGHT = 16384 };
static const double RETRY_SECONDS = 2;

struct exchange {
  struct announce announce; /* a scrape asks for the content of this peer */
  enum action action;
  uint32_t transaction;
  bool is_open, is_connected;
  double sent_at;  /* of the last request */
  double asked_at; /* of the first request after a connect; 0 until then */
};

static struct exchange exchanges[MOST_IN_FLIGHT];
/* A stack: the indexes from `in_flight` on belong to closed exchanges. */
static uint32_t closed[MOST_IN_FLIGHT];
static uint32_t in_flight;
/* In seconds since the start of this program. */
static double now, progress_at;

/* clients.ts explains the fields. */
static struct tally {
  uint64_t requests, announces, reannounces, peers_returned, repeated, malformed, miscounted;
  double held, idle, longest_connect;
  struct histogram changes;
} tally;

static void prepare_exchanges(void) {
  for (uint32_t i = 0; i < MOST_IN_FLIGHT; i++) closed[i] = exchanges[i].transaction = i;
}

static void send_request(struct exchange *exchange, uint8_t *packet, size_t length) {
  put32(packet + 12, exchange->transaction);
  exchange->sent_at = now;
  send_packet(length, address_of(exchange->announce.peer));
}

static void send_connect(struct exchange *exchange) {
  uint8_t *packet = new_packet();
  exchange->is_connected = false;
  send_request(exchange, packet, write_connect(packet));
}

static void open_exchange(enum action action, struct announce announce) {
  struct exchange *exchange = &exchanges[closed[in_flight++]];
  uint32_t transaction = exchange->transaction + MOST_IN_FLIGHT;
  *exchange = (struct exchange){.announce = announce, .action = action, .transaction = transaction, .is_open = true};
  send_connect(exchange);
}

static void close_exchange(struct exchange *exchange) {
  exchange->is_open = false;
  closed[--in_flight] = exchange->transaction % MOST_IN_FLIGHT;
  progress_at = now;
  /* Repeated requests do not count, or a tracker would gain by dropping announces. */
  tally.requests += 2;
}

static void take_connection(struct exchange *exchange, const uint8_t *reply) {
  if (exchange->is_connected) return;
  exchange->is_connected = true;
  if (now - exchange->sent_at > tally.longest_connect) tally.longest_connect = now - exchange->sent_at;
  if (exchange->asked_at == 0) exchange->asked_at = now;
  uint8_t *packet = new_packet();
  memcpy(packet, reply + 8, 8);
  size_t length = exchange->action == SCRAPE ? write_scrape(packet, exchange->announce.peer) : write_announce(packet, exchange->announce);
  send_request(exchange, packet, length);
}

static void take_peers(const struct exchange *exchange, uint32_t length) {
  struct seat *seat = &schedule.seats[exchange->announce.peer.seat];
  if (seat->generation == exchange->announce.peer.generation) seat->answered_at = (float)now;
  tally.announces++;
  if (exchange->announce.event == NO_EVENT) tally.reannounces++;
  else record(&tally.changes, (uint64_t)((now - exchange->asked_at) * 1e9));
  if (length < 20 || (length - 20) % 6 != 0 || length > 20 + 6 * MOST_WANTED) tally.malformed++;
  else tally.peers_returned += (length - 20) / 6;
}

static void take_size(const struct exchange *exchange, const uint8_t *reply, uint32_t length) {
  struct size expected = size_of(exchange->announce.peer);
  if (length != 20) tally.malformed++;
  else if (get32(reply + 8) != expected.seeders || get32(reply + 16) != expected.leechers) tally.miscounted++;
}

static void take_reply(const uint8_t *reply, uint32_t length) {
  if (length < 8) {
    tally.malformed++;
    return;
  }
  uint32_t action = get32(reply);
  uint32_t transaction = get32(reply + 4);
  struct exchange *exchange = &exchanges[transaction % MOST_IN_FLIGHT];
  /* The second reply to a request that was sent twice. */
  if (!exchange->is_open || exchange->transaction != transaction) return;
  /* The client tries again later, as if there had been no reply. */
  if (action == ERROR) return;
  if (action == CONNECT && length == 16) {
    take_connection(exchange, reply);
    return;
  }
  if (action != exchange->action) tally.malformed++;
  else if (action == SCRAPE) take_size(exchange, reply, length);
  else take_peers(exchange, length);
  close_exchange(exchange);
}

static void repeat_unanswered(void) {
  for (struct exchange *exchange = exchanges; exchange < exchanges + MOST_IN_FLIGHT; exchange++) {
    if (!exchange->is_open || now - exchange->sent_at < RETRY_SECONDS) continue;
    tally.repeated++;
    send_connect(exchange);
  }
}

#endif
