/*
 * The peers of a public tracker. Each holds a seat. When a peer stops, a successor with another address takes its seat, so the
 * sizes of the swarms stay the same.
 *
 * Every content has a founder. Three of ten contents are shared: they have a second peer, and all further peers join them, with a
 * long tail. The successor of a lone peer founds a new content.
 */
#ifndef POPULATION_H
#define POPULATION_H

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum { ADDRESSES = 16384, FIRST_PORT = 1024, PORTS = 64512, HASH_BYTES = 20, MOST_WANTED = 30 };

struct peer {
  uint32_t seat;
  uint32_t generation; /* the number of peers that had the seat before */
};

struct size {
  uint32_t seeders, leechers;
};

static struct {
  uint32_t seats, contents, shared_contents;
  uint32_t users;     /* unless this is 0, the peers are clients of this many users */
  bool is_named;      /* founders seed their content, and send its name */
  struct size *sizes; /* of the shared contents */
} population;

static uint64_t splitmix(uint64_t x) {
  x += 0x9E3779B97F4A7C15ull;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ull;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBull;
  return x ^ (x >> 31);
}

static uint64_t number_of(struct peer peer) { return (uint64_t)peer.generation * population.seats + peer.seat; }

/* The odd factor scatters the addresses over 198.18.0.0/15, which is reserved for benchmarks. */
static uint32_t address_of(struct peer peer) {
  uint32_t index = (uint32_t)(number_of(peer) % ADDRESSES);
  return 0xC6120000 | ((index + 1) * 40503 & 0x1FFFF);
}

/* The factor is prime to PORTS, so the first billion peers differ in their address or port. */
static uint16_t port_of(struct peer peer) { return (uint16_t)(FIRST_PORT + number_of(peer) / ADDRESSES * 25013 % PORTS); }

/* Shuffles the seats, so that neighbours have unrelated roles. The factor is a prime above any number of seats. */
static uint32_t rank_of(struct peer peer) { return (uint32_t)(peer.seat * 2654435761ull % population.seats); }

static bool is_founder(struct peer peer) { return rank_of(peer) < population.contents; }

static bool is_lone(struct peer peer) { return is_founder(peer) && rank_of(peer) >= population.shared_contents; }

static bool is_seeder(struct peer peer) { return (population.is_named && is_founder(peer)) || splitmix(~number_of(peer)) % 2 == 0; }

/* The shared contents have the lowest numbers. */
static uint64_t content_of(struct peer peer) {
  uint32_t rank = rank_of(peer);
  if (is_lone(peer)) return (uint64_t)peer.generation * population.contents + rank;
  if (is_founder(peer)) return rank;
  if (rank - population.contents < population.shared_contents) return rank - population.contents;
  double draw = (double)(splitmix(~number_of(peer)) >> 11) / 0x1p53;
  return (uint64_t)(draw * draw * draw * population.shared_contents);
}

static void write_hash(uint8_t *to, uint64_t content) {
  uint64_t words[3] = {splitmix(3 * content), splitmix(3 * content + 1), splitmix(3 * content + 2)};
  memcpy(to, words, HASH_BYTES);
}

static void count_peer(struct peer peer, int change) {
  if (is_lone(peer)) return;
  struct size *size = &population.sizes[content_of(peer)];
  if (is_seeder(peer)) size->seeders += (uint32_t)change;
  else size->leechers += (uint32_t)change;
}

/* The size of a present peer's swarm. */
static struct size size_of(struct peer peer) {
  if (is_lone(peer)) return (struct size){is_seeder(peer), !is_seeder(peer)};
  return population.sizes[content_of(peer)];
}

/*
 * Some trackers give a peer itself, or give seeders to a seeder. A client asks only for as many peers as every tracker gives it, so that
 * all replies are equally long. It asks for at least one, because aquatic takes 0 for its default.
 */
static uint32_t wanted_by(struct peer peer) {
  struct size size = size_of(peer);
  uint32_t useful = is_seeder(peer) ? size.leechers : size.seeders + size.leechers - 1;
  if (useful == 0) return 1;
  return useful < MOST_WANTED ? useful : MOST_WANTED;
}

#endif
