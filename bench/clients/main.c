/*
 * The clients of a public tracker, by UDP. clients.ts starts this program, and explains the arguments and results.
 *
 *   clients PEERS CONTENTS CYCLE hashes ANNOUNCES   prints the info hashes that this many announces use, in hex
 *   clients PEERS CONTENTS CYCLE PORT NAMED USERS   reads commands, and answers each with one line of JSON:
 *
 *   announce|scrape COUNT SECONDS PER_SECOND IN_FLIGHT TICK_SECONDS MIN_AGE_SECONDS
 *
 * `announce` continues the schedule. `scrape` visits COUNT seats, and compares the swarm of each founder with the announces so far.
 * The addresses of 198.18.0.0/15 must be local.
 */
#include <poll.h>
#include <time.h>
#include <unistd.h>

#include "exchanges.h"

static const double CHECK_SECONDS = 0.25;
/* A tracker drops new peers while its tables lag, which can last for minutes. */
static const double GIVE_UP_SECONDS = 900;

static struct phase {
  bool scrapes;
  double count, seconds, per_second, in_flight, tick_seconds, min_age_seconds;
  uint64_t done;
  double began_at; /* of the first exchange */
  double due_at;   /* of the next one */
  bool is_held;    /* the next peer is too young */
} phase;

static void read_clock(void) {
  static time_t origin;
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  if (origin == 0) origin = time.tv_sec;
  now = (double)(time.tv_sec - origin) + (double)time.tv_nsec / 1e9;
}

static bool has_more(void) { return phase.done == 0 || (phase.done < phase.count && now - phase.began_at < phase.seconds); }

static void scrape_next(void) {
  struct peer peer = peer_at((uint32_t)phase.done);
  if (is_founder(peer) && schedule.seats[peer.seat].is_taken) open_exchange(SCRAPE, (struct announce){.peer = peer});
}

/* Returns false if the next peer is too young. */
static bool announce_next(void) {
  struct announce announce = next_announce();
  double age = now - schedule.seats[announce.peer.seat].answered_at;
  if (announce.event != STARTED && age < phase.min_age_seconds) return false;
  advance(announce);
  open_exchange(ANNOUNCE, announce);
  return true;
}

static void open_due_exchanges(void) {
  phase.is_held = false;
  while (has_more() && in_flight < phase.in_flight && phase.due_at <= now) {
    if (phase.scrapes) scrape_next();
    else phase.is_held = !announce_next();
    if (phase.is_held) {
      /* A burst must not make up for the wait. */
      phase.due_at = now;
      return;
    }
    if (phase.done++ == 0) phase.began_at = now;
    phase.due_at += 1 / phase.per_second;
  }
}

/* With a tick, replies do not end the pause, because the tracker that sends them would pay for waking this program. */
static void pause_briefly(void) {
  bool has_tick = phase.tick_seconds > 0;
  double seconds = has_tick ? phase.tick_seconds : phase.due_at - now;
  if (seconds <= 0 || seconds > CHECK_SECONDS) seconds = CHECK_SECONDS;
  ppoll(&(struct pollfd){udp, POLLIN, 0}, has_tick ? 0 : 1, &(struct timespec){0, (long)(seconds * 1e9)}, NULL);
  double paused_at = now;
  read_clock();
  if (phase.done == 0) return;
  tally.idle += now - paused_at;
  if (phase.is_held) tally.held += now - paused_at;
}

/* The benchmark sends nothing during a phase, so any event is the end of the input. */
static bool has_input_ended(void) { return poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, 0) > 0; }

static void run_phase(void) {
  tally = (struct tally){0};
  read_clock();
  phase.due_at = now;
  progress_at = now;
  for (double checked_at = now; has_more() || in_flight > 0; read_clock()) {
    if (in_flight == 0) progress_at = now;
    if (now - progress_at > GIVE_UP_SECONDS) return;
    if (now - checked_at > CHECK_SECONDS) {
      if (has_input_ended()) exit(0);
      repeat_unanswered();
      checked_at = now;
    }
    int replies = receive(take_reply);
    open_due_exchanges();
    flush();
    if (replies < BATCH && (has_more() || in_flight > 0)) pause_briefly();
  }
}

static void print_tally(void) {
  printf("{\"seconds\":%f,\"idleSeconds\":%f,\"heldSeconds\":%f,", now - phase.began_at, tally.idle, tally.held);
  printf("\"requests\":%" PRIu64 ",\"announces\":%" PRIu64 ",", tally.requests, tally.announces);
  printf("\"reannounces\":%" PRIu64 ",\"peersReturned\":%" PRIu64 ",", tally.reannounces, tally.peers_returned);
  printf("\"repeated\":%" PRIu64 ",\"unanswered\":%u,", tally.repeated, in_flight);
  printf("\"malformed\":%" PRIu64 ",\"miscounted\":%" PRIu64 ",", tally.malformed, tally.miscounted);
  printf("\"medianChangeMs\":%f,", percentile_us(&tally.changes, 0.5) / 1e3);
  printf("\"p99ChangeMs\":%f,", percentile_us(&tally.changes, 0.99) / 1e3);
  printf("\"longestConnectMs\":%f,\"peers\":%u}\n", tally.longest_connect * 1e3, schedule.present);
  fflush(stdout);
}

static bool read_phase(void) {
  char verb[16];
  phase = (struct phase){0};
  int fields = scanf("%15s %lf %lf %lf %lf %lf %lf", verb, &phase.count, &phase.seconds, &phase.per_second, &phase.in_flight,
                     &phase.tick_seconds, &phase.min_age_seconds);
  if (fields != 7) return false;
  phase.scrapes = strcmp(verb, "scrape") == 0;
  if (phase.in_flight > MOST_IN_FLIGHT) phase.in_flight = MOST_IN_FLIGHT;
  return true;
}

/* Prints a line for each founder that starts, so a shared content can occur twice. */
static void print_hashes(long announces) {
  for (long i = 0; i < announces; i++) {
    struct announce announce = next_announce();
    advance(announce);
    if (announce.event != STARTED || !is_founder(announce.peer)) continue;
    uint8_t hash[HASH_BYTES];
    write_hash(hash, content_of(announce.peer));
    for (int at = 0; at < HASH_BYTES; at += 4) printf("%08x", get32(hash + at));
    putchar('\n');
  }
}

int main(int argc, char **argv) {
  bool prints_hashes = argc == 6 && strcmp(argv[4], "hashes") == 0;
  if (!prints_hashes && argc != 7) {
    fprintf(stderr, "usage: clients PEERS CONTENTS CYCLE, and then: hashes ANNOUNCES, or: PORT NAMED USERS\n");
    return 2;
  }
  population.seats = (uint32_t)atol(argv[1]);
  population.contents = (uint32_t)atol(argv[2]);
  population.shared_contents = (uint32_t)((3ull * population.contents + 9) / 10);
  population.sizes = calloc(population.shared_contents, sizeof *population.sizes);
  schedule.cycle = (uint32_t)atol(argv[3]);
  schedule.seats = calloc(population.seats, sizeof *schedule.seats);
  if (!population.sizes || !schedule.seats) fail("clients: calloc");
  if (prints_hashes) {
    print_hashes(atol(argv[5]));
    return 0;
  }
  open_socket((uint16_t)atol(argv[4]));
  population.is_named = atol(argv[5]) == 1;
  population.users = (uint32_t)atol(argv[6]);
  prepare_exchanges();
  while (in_flight == 0 && read_phase()) {
    run_phase();
    print_tally();
  }
  return 0;
}
