/* The requests of BEP 15, with the URL data of BEP 41. Each function fills a zeroed packet, except for its IDs, and returns its length. */
#ifndef PACKETS_H
#define PACKETS_H

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>

#include "schedule.h"

enum action { CONNECT, ANNOUNCE, SCRAPE, ERROR };
enum { ANNOUNCE_BYTES = 98, URL_DATA = 2, CONTENT_BYTES = 700000000 };

static void put32(uint8_t *to, uint32_t value) { memcpy(to, &(uint32_t){htonl(value)}, 4); }

static uint32_t get32(const uint8_t *from) { return (uint32_t)from[0] << 24 | from[1] << 16 | from[2] << 8 | from[3]; }

static size_t write_connect(uint8_t *packet) {
  put32(packet, 0x417);
  put32(packet + 4, 0x27101980);
  return 16;
}

static size_t write_scrape(uint8_t *packet, struct peer peer) {
  put32(packet + 8, SCRAPE);
  write_hash(packet + 16, content_of(peer));
  return 16 + HASH_BYTES;
}

/* The number of a user is the passkey. */
static int write_url(char *to, struct announce announce) {
  struct peer peer = announce.peer;
  if (population.users > 0) return sprintf(to, "/%032u/announce", peer.seat % population.users);
  if (!population.is_named || !is_founder(peer) || announce.event != STARTED) return 0;
  return sprintf(to, "/?name=%016" PRIx64 ".iso&size=%d", splitmix(~content_of(peer)), CONTENT_BYTES);
}

static size_t write_announce(uint8_t *packet, struct announce announce) {
  struct peer peer = announce.peer;
  put32(packet + 8, ANNOUNCE);
  write_hash(packet + 16, content_of(peer));
  memcpy(packet + 36, "-qB5000-", 8);
  put32(packet + 44, peer.seat);
  put32(packet + 48, peer.generation);
  put32(packet + 68, is_seeder(peer) ? 0 : CONTENT_BYTES);
  put32(packet + 80, announce.event);
  put32(packet + 92, announce.event == STOPPED ? 1 : wanted_by(peer));
  memcpy(packet + 96, &(uint16_t){htons(port_of(peer))}, 2);
  int url_bytes = write_url((char *)packet + ANNOUNCE_BYTES + 2, announce);
  if (url_bytes == 0) return ANNOUNCE_BYTES;
  packet[ANNOUNCE_BYTES] = URL_DATA;
  packet[ANNOUNCE_BYTES + 1] = (uint8_t)url_bytes;
  return ANNOUNCE_BYTES + 2 + (size_t)url_bytes;
}

#endif
