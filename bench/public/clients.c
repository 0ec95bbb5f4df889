/*
 * The clients of a public tracker, for npm run bench -- public. Each source address has one request in flight.
 *
 *   clients hashes CONTENTS                     prints the info-hashes, one a line, in hex
 *   clients PORT CONTENTS PEERS dual|ipv4|echo  reads commands, and answers each with one line of JSON:
 *
 *   fill            every peer announces for the first time
 *   again SECONDS   the sources with IPv4 announce peers that the tracker knows
 *   mix SECONDS     all sources: half connects, 1 % scrapes, and one announce in ten is a change
 *   paced SECONDS RATE
 *                   the same mix, at RATE requests per second
 *   queued SECONDS PID COUNT
 *                   again and again: suspends the server, sends it COUNT such announces, and sleeps while it answers them
 *   census          scrapes every content, and compares the result with the acknowledged announces
 *
 * With `ipv4`, the sources that would have IPv6 use IPv4. `echo` does the same, and does not check the replies.
 * It asks only 127.0.0.1 and ::1, and needs local routes for 198.18.0.0/15 and 2001:db8::/32.
 */
#include <arpa/inet.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
  SOURCES_4 = 10000,
  SOURCES = 12500, /* a fifth has IPv6 */
  BATCH = 64,
  DATAGRAM_BYTES = 1500,
  MOST_WANTED = 30,
  MOST_SCRAPED = 5,
  BUFFER_BYTES = 32 << 20,
  NOBODY = -1,
  SUSPENDING_MICROSECONDS = 5000,
  PACE_MICROSECONDS = 1000,
  MICROSECONDS_A_REQUEST = 6, /* longer than a server needs */
};
enum { CONNECT, ANNOUNCE, SCRAPE };       /* BEP 15 */
enum { NONE, COMPLETED, STARTED, STOPPED }; /* BEP 15 */
enum phase { FILL, AGAIN, MIX, CENSUS };

static const double RETRY_SECONDS = 0.5, CONNECTION_SECONDS = 60, GIVE_UP_SECONDS = 30;
/* The pause after finding no reply. Asking the kernel all the time would slow down the server, which writes to the same queue. */
static const double IDLE_SECONDS = 100e-6;

/* Peer k of source s has the index k * SOURCES + s and the port 1024 + k. */
struct peer {
  uint32_t content : 31, is_seeder : 1;
};

struct source {
  uint8_t request[16 + 20 * MOST_SCRAPED];
  uint8_t connection[8];
  int length, action; /* of the request in flight; length 0 if there is none */
  uint32_t serial, step;
  int gone; /* its peer that has stopped, and that joins another content with the next change */
  bool has_just_connected;
  double sent_at, connected_at;
};

struct size {
  uint32_t seeders, leechers;
};

/* One socket sends for all sources of an IP version. */
struct sender {
  int fd, queued;
  struct sockaddr_in6 server;
  struct mmsghdr messages[BATCH];
  struct iovec vectors[BATCH];
  _Alignas(struct cmsghdr) uint8_t controls[BATCH][CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

static uint32_t contents, peers_per_source;
static bool is_dual, is_echo, is_paced;
static struct peer *peers;
/* For each content, the peers of the first SOURCES_4 sources, and those of the others. */
static struct size (*sizes)[2];
static struct source sources[SOURCES];
static struct sender senders[2];
static enum phase phase;
static double now, end;
static uint32_t in_flight;
static struct tally {
  uint64_t answers[3], by_version[2], changes, peers_returned, retransmitted, errors, miscounted;
} tally;

static void fail(const char *what) {
  perror(what);
  exit(1);
}

static double seconds(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static uint64_t splitmix(uint64_t x) {
  x *= 0x9E3779B97F4A7C15ull;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ull;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBull;
  return x ^ (x >> 31);
}

static uint32_t below(uint32_t bound) {
  static uint64_t drawn = 1ull << 40;
  return (uint32_t)(((splitmix(drawn++) >> 32) * bound) >> 32);
}

/* The cube gives a long tail: among 250,000 contents the first has 1.6 % of the peers, and most have one to three. */
static uint32_t any_content(void) {
  double u = below(1u << 31) / (double)(1u << 31);
  return (uint32_t)(u * u * u * contents);
}

static void write_hash(uint8_t *to, uint32_t content) {
  uint64_t words[3] = {splitmix(3ull * content + 1), splitmix(3ull * content + 2), splitmix(3ull * content + 3)};
  memcpy(to, words, 20);
}

static void put32(uint8_t *to, uint32_t value) {
  value = htonl(value);
  memcpy(to, &value, 4);
}

static uint32_t get32(const uint8_t *from) {
  uint32_t value;
  memcpy(&value, from, 4);
  return ntohl(value);
}

static bool has_ipv6(uint32_t s) { return is_dual && s >= SOURCES_4; }

static void open_sender(struct sender *sender, bool ipv6, uint16_t port) {
  sender->fd = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM, 0);
  if (sender->fd < 0) fail("clients: socket");
  int bytes = BUFFER_BYTES, on = 1;
  if (setsockopt(sender->fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) < 0) fail("clients: SO_RCVBUFFORCE");
  setsockopt(sender->fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
  struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  sender->server = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_addr = in6addr_loopback};
  if (!ipv6) memcpy(&sender->server, &server, sizeof server);
  size_t info = ipv6 ? sizeof(struct in6_pktinfo) : sizeof(struct in_pktinfo);
  for (int i = 0; i < BATCH; i++) {
    sender->messages[i].msg_hdr = (struct msghdr){.msg_name = &sender->server,
                                                .msg_namelen = ipv6 ? sizeof sender->server : sizeof server,
                                                .msg_iov = &sender->vectors[i],
                                                .msg_iovlen = 1,
                                                .msg_control = sender->controls[i],
                                                .msg_controllen = CMSG_SPACE(info)};
    *(struct cmsghdr *)sender->controls[i] = (struct cmsghdr){.cmsg_len = CMSG_LEN(info),
                                                            .cmsg_level = ipv6 ? IPPROTO_IPV6 : IPPROTO_IP,
                                                            .cmsg_type = ipv6 ? IPV6_PKTINFO : IP_PKTINFO};
  }
}

static void flush(struct sender *sender) {
  for (int sent = 0; sent < sender->queued;) {
    int count = sendmmsg(sender->fd, sender->messages + sent, (unsigned)(sender->queued - sent), 0);
    if (count < 0) fail("clients: sendmmsg");
    sent += count;
  }
  sender->queued = 0;
}

/* Sends the request of a source from its address: 198.18.x.y, or one in a /48 network of its own. */
static void transmit(uint32_t s) {
  struct sender *sender = &senders[has_ipv6(s)];
  int i = sender->queued++;
  uint8_t *info = CMSG_DATA((struct cmsghdr *)sender->controls[i]);
  if (has_ipv6(s)) {
    put32(info, 0x20010db8);
    put32(info + 4, s << 16);
    put32(info + 12, 1);
  } else {
    ((struct in_pktinfo *)info)->ipi_spec_dst.s_addr = htonl(0xC6120001 + s * 5);
  }
  sender->vectors[i] = (struct iovec){sources[s].request, (size_t)sources[s].length};
  sources[s].sent_at = now;
  if (sender->queued == BATCH) flush(sender);
}

static void begin(uint32_t s, int action, int length) {
  static const uint8_t PROTOCOL[8] = {0, 0, 4, 0x17, 0x27, 0x10, 0x19, 0x80};
  struct source *source = &sources[s];
  source->action = action;
  source->length = length;
  memcpy(source->request, action == CONNECT ? PROTOCOL : source->connection, 8);
  put32(source->request + 8, (uint32_t)action);
  put32(source->request + 12, ++source->serial << 16 | s);
}

static struct size *size_of(uint32_t s, struct peer peer) { return &sizes[peer.content][s >= SOURCES_4]; }

static void count_peer(uint32_t s, struct peer peer, int change) {
  struct size *size = size_of(s, peer);
  *(peer.is_seeder ? &size->seeders : &size->leechers) += (uint32_t)change;
}

/*
 * Some trackers give a peer itself, or give seeders to a seeder. A client asks only for as many peers as every tracker gives it, so that
 * all replies are equally long. It asks for at least one, because aquatic takes 0 for its default.
 */
static uint32_t wanted_by(uint32_t s, struct peer peer, int event) {
  const struct size *size = size_of(s, peer);
  uint32_t useful = peer.is_seeder ? size->leechers : size->seeders + size->leechers - 1;
  if (event == STOPPED || useful == 0) return 1;
  return useful < MOST_WANTED ? useful : MOST_WANTED;
}

static void announce(uint32_t s, uint32_t k, int event) {
  uint32_t index = k * SOURCES + s;
  struct peer *peer = &peers[index];
  if (event == STARTED) *peer = (struct peer){.content = any_content(), .is_seeder = below(2)};
  if (event == COMPLETED || event == STOPPED) count_peer(s, *peer, -1);
  if (event == COMPLETED) peer->is_seeder = true;
  if (event == COMPLETED || event == STARTED) count_peer(s, *peer, 1);
  tally.changes += event != NONE;
  uint8_t *request = sources[s].request;
  begin(s, ANNOUNCE, 98);
  write_hash(request + 16, peer->content);
  memset(request + 36, 0, 62);
  memcpy(request + 36, "-SB0001-", 8);
  put32(request + 44, index);
  put32(request + 68, peer->is_seeder ? 0 : 1000000);
  put32(request + 80, (uint32_t)event);
  put32(request + 92, wanted_by(s, *peer, event));
  request[96] = (uint8_t)((1024 + k) >> 8);
  request[97] = (uint8_t)(1024 + k);
}

static uint32_t any_peer(const struct source *source) {
  uint32_t k = below(peers_per_source);
  return (int)k == source->gone ? (k + 1) % peers_per_source : k;
}

/* The number of peers stays the same: a peer that stops is the next to start. */
static void change(uint32_t s) {
  struct source *source = &sources[s];
  uint32_t k = any_peer(source);
  if (source->gone != NOBODY) {
    announce(s, (uint32_t)source->gone, STARTED);
    source->gone = NOBODY;
  } else if (!peers[k * SOURCES + s].is_seeder && below(2)) {
    announce(s, k, COMPLETED);
  } else {
    announce(s, k, STOPPED);
    source->gone = (int)k;
  }
}

/* The census asks for each content by IPv4 and by IPv6, because some trackers count the two apart. */
static uint32_t census_content(uint32_t s, uint32_t step) {
  return s < SOURCES_4 ? step * SOURCES_4 + s : step * (SOURCES - SOURCES_4) + s - SOURCES_4;
}

static bool has_work(uint32_t s) {
  if (phase == FILL) return sources[s].step < peers_per_source;
  if (phase == CENSUS) return (s < SOURCES_4 || is_dual) && census_content(s, sources[s].step) < contents;
  return now < end && (phase == MIX || s < SOURCES_4);
}

/* Sends the next request of a source, if it has one. */
static void advance(uint32_t s) {
  struct source *source = &sources[s];
  source->length = 0;
  if (!has_work(s)) return;
  if (phase == MIX ? !source->has_just_connected : now - source->connected_at > CONNECTION_SECONDS) {
    begin(s, CONNECT, 16);
  } else if (phase == FILL) {
    announce(s, source->step++, STARTED);
  } else if (phase == CENSUS) {
    begin(s, SCRAPE, 36);
    write_hash(source->request + 16, census_content(s, source->step++));
  } else if (phase == MIX && below(50) == 0) {
    uint32_t count = 1 + below(MOST_SCRAPED);
    begin(s, SCRAPE, 16 + 20 * (int)count);
    for (uint32_t i = 0; i < count; i++) write_hash(source->request + 16 + 20 * i, any_content());
  } else if (phase == MIX && below(10) == 0) {
    change(s);
  } else {
    announce(s, any_peer(source), NONE);
  }
  in_flight++;
  transmit(s);
}

static bool is_well_formed(uint32_t s, const uint8_t *reply, uint32_t length) {
  const struct source *source = &sources[s];
  if (get32(reply) != (uint32_t)source->action) return false;
  if (source->action == CONNECT) return length == 16;
  if (source->action == SCRAPE) return length == 8 + 12 * ((uint32_t)source->length - 16) / 20;
  uint32_t peer_bytes = has_ipv6(s) ? 18 : 6;
  if (length < 20 || (length - 20) % peer_bytes != 0 || length > 20 + MOST_WANTED * peer_bytes) return false;
  tally.peers_returned += (length - 20) / peer_bytes;
  return true;
}

/* The results of the census, by IP version. */
static struct size *found[2];

static void take(const uint8_t *reply, uint32_t length) {
  uint32_t s = length < 8 ? SOURCES : get32(reply + 4) & 0xffff;
  if (s >= SOURCES) {
    tally.errors++;
    return;
  }
  struct source *source = &sources[s];
  /* The second reply to a request that was sent twice. */
  if (source->length == 0 || memcmp(reply + 4, source->request + 12, 4) != 0) return;
  if (is_echo || is_well_formed(s, reply, length)) tally.answers[source->action]++;
  else tally.errors++;
  tally.by_version[has_ipv6(s)]++;
  source->has_just_connected = source->action == CONNECT;
  if (source->action == CONNECT) {
    memcpy(source->connection, reply + 8, 8);
    source->connected_at = now;
  } else if (phase == CENSUS) {
    found[has_ipv6(s)][census_content(s, source->step - 1)] = (struct size){get32(reply + 8), get32(reply + 16)};
  }
  in_flight--;
  if (is_paced && !source->has_just_connected) source->length = 0;
  else advance(s);
}

static int receive(struct sender *sender) {
  static uint8_t replies[BATCH][DATAGRAM_BYTES];
  static struct iovec vectors[BATCH];
  static struct mmsghdr messages[BATCH];
  if (vectors[0].iov_base == NULL) {
    for (int i = 0; i < BATCH; i++) {
      vectors[i] = (struct iovec){replies[i], DATAGRAM_BYTES};
      messages[i].msg_hdr = (struct msghdr){.msg_iov = &vectors[i], .msg_iovlen = 1};
    }
  }
  int count = recvmmsg(sender->fd, messages, BATCH, MSG_DONTWAIT, NULL);
  for (int i = 0; i < count; i++) take(replies[i], messages[i].msg_len);
  flush(sender);
  return count < 0 ? 0 : count;
}

static void retransmit(void) {
  for (uint32_t s = 0; s < SOURCES; s++) {
    if (sources[s].length == 0 || now - sources[s].sent_at < RETRY_SECONDS) continue;
    tally.retransmitted++;
    transmit(s);
  }
}

static struct size sum_of(struct size a, struct size b) { return (struct size){a.seeders + b.seeders, a.leechers + b.leechers}; }

static bool are_equal(struct size a, struct size b) { return a.seeders == b.seeders && a.leechers == b.leechers; }

static void compare_census(void) {
  for (uint32_t i = 0; i < contents; i++) {
    struct size expected = sum_of(sizes[i][0], sizes[i][1]);
    tally.miscounted += !are_equal(found[0][i], expected) && !are_equal(sum_of(found[0][i], found[1][i]), expected);
  }
}

static void report(double duration, double idle) {
  printf(
      "{\"seconds\":%.3f,\"idle\":%.3f,\"connects\":%lu,\"announces\":%lu,\"scrapes\":%lu,\"changes\":%lu,\"peersReturned\":%lu,"
      "\"retransmitted\":%lu,\"unanswered\":%u,\"errors\":%lu,\"miscounted\":%lu}\n",
      duration, idle / duration, tally.answers[CONNECT], tally.answers[ANNOUNCE], tally.answers[SCRAPE], tally.changes,
      tally.peers_returned, tally.retransmitted, in_flight, tally.errors, tally.miscounted);
  fflush(stdout);
}

/* A server that reads two sockets in turn would get half of its requests by IPv6. Delaying those sources keeps them at their share. */
static bool is_ipv6_ahead(void) {
  return phase == MIX && now < end && tally.by_version[1] * SOURCES_4 > tally.by_version[0] * (SOURCES - SOURCES_4);
}

static void run(double duration) {
  tally = (struct tally){0};
  double began = now = seconds(), heard_at = now, checked_at = now, idle = 0;
  end = now + duration;
  for (uint32_t s = 0; s < SOURCES; s++) sources[s].step = 0;
  for (uint32_t s = 0; s < SOURCES; s++) advance(s);
  while (in_flight > 0 && now - heard_at < GIVE_UP_SECONDS) {
    int count = receive(&senders[0]);
    if (is_dual && !is_ipv6_ahead()) count += receive(&senders[1]);
    now = seconds();
    if (count > 0) heard_at = now;
    if (count < BATCH / 4) {
      for (double until = now + IDLE_SECONDS; now < until;) now = seconds();
      idle += IDLE_SECONDS;
    }
    if (now - checked_at > RETRY_SECONDS / 5) {
      checked_at = now;
      retransmit();
    }
  }
  if (phase == CENSUS) compare_census();
  report(now - began, idle);
}

/* The sources take turns, each with a connect and one request. This sleeps in between, since the clients of HTTPS share its core. */
static void run_paced(double duration, double rate) {
  static uint32_t next;
  tally = (struct tally){0};
  phase = MIX;
  is_paced = true;
  double began = now = seconds(), checked_at = now;
  end = now + duration;
  for (uint64_t turns = 0; now < end || (in_flight > 0 && now < end + GIVE_UP_SECONDS); now = seconds()) {
    for (; now < end && 2 * (double)turns < (now - began) * rate; turns++) {
      /* A step that is prime to SOURCES mixes IPv4 and IPv6. */
      next = (next + 7919) % SOURCES;
      if (sources[next].length == 0) advance(next);
    }
    for (int i = 0; i <= is_dual; i++) receive(&senders[i]);
    if (now - checked_at > RETRY_SECONDS / 5) {
      checked_at = now;
      retransmit();
    }
    usleep(PACE_MICROSECONDS);
  }
  is_paced = false;
  report(now - began, now - began);
}

static double wall_seconds(struct timespec t) { return (double)t.tv_sec + (double)t.tv_nsec / 1e9; }

/* Reads the waiting replies, and returns when the kernel received the last one. */
static double take_stamped(double last) {
  uint8_t reply[DATAGRAM_BYTES];
  _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct timespec))];
  for (;;) {
    struct iovec vector = {reply, sizeof reply};
    struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    ssize_t length = recvmsg(senders[0].fd, &message, MSG_DONTWAIT);
    if (length < 0) return last;
    if (is_echo || is_well_formed((get32(reply + 4) & 0xffff) % SOURCES_4, reply, (uint32_t)length)) tally.answers[ANNOUNCE]++;
    else tally.errors++;
    in_flight--;
    double at = wall_seconds(*(struct timespec *)CMSG_DATA(CMSG_FIRSTHDR(&message)));
    if (at > last) last = at;
  }
}

/* Reports only the time from each resumption of the server to its last reply. Run `again` first, for the connection IDs. */
static void run_queued(double duration, pid_t server, uint32_t count) {
  tally = (struct tally){0};
  int is_stamped = 1;
  setsockopt(senders[0].fd, SOL_SOCKET, SO_TIMESTAMPNS, &is_stamped, sizeof is_stamped);
  double answering = 0;
  for (end = seconds() + duration; in_flight == 0 && seconds() < end;) {
    kill(server, SIGSTOP);
    usleep(SUSPENDING_MICROSECONDS);
    for (; in_flight < count; in_flight++) {
      uint32_t s = in_flight % SOURCES_4;
      announce(s, any_peer(&sources[s]), NONE);
      transmit(s);
    }
    flush(&senders[0]);
    struct timespec resumed;
    clock_gettime(CLOCK_REALTIME, &resumed);
    kill(server, SIGCONT);
    double last = 0;
    for (int looks = 0; in_flight > 0 && looks < 20; looks++) {
      usleep(count * MICROSECONDS_A_REQUEST);
      last = take_stamped(last);
    }
    answering += last - wall_seconds(resumed);
  }
  is_stamped = 0;
  setsockopt(senders[0].fd, SOL_SOCKET, SO_TIMESTAMPNS, &is_stamped, sizeof is_stamped);
  report(answering, answering);
}

static int print_hashes(void) {
  for (uint32_t i = 0; i < contents; i++) {
    uint8_t hash[20];
    write_hash(hash, i);
    for (int j = 0; j < 20; j++) printf("%02x", hash[j]);
    putchar('\n');
  }
  return 0;
}

int main(int argc, char **argv) {
  contents = argc > 2 ? (uint32_t)atol(argv[2]) : 0;
  if (argc == 3 && strcmp(argv[1], "hashes") == 0) return print_hashes();
  peers_per_source = argc == 5 ? (uint32_t)(atol(argv[3]) / SOURCES) : 0;
  if (contents == 0 || peers_per_source < 2 || peers_per_source > 60000) {
    fprintf(stderr, "usage: clients PORT CONTENTS PEERS dual|ipv4|echo, with at least %d peers\n", 2 * SOURCES);
    return 2;
  }
  is_dual = strcmp(argv[4], "dual") == 0;
  is_echo = strcmp(argv[4], "echo") == 0;
  peers = calloc((size_t)peers_per_source * SOURCES, sizeof *peers);
  sizes = calloc(contents, sizeof *sizes);
  for (int i = 0; i < 2; i++) found[i] = calloc(contents, sizeof *found[i]);
  if (!peers || !sizes || !found[0] || !found[1]) fail("clients: calloc");
  for (uint32_t s = 0; s < SOURCES; s++) sources[s] = (struct source){.gone = NOBODY, .connected_at = -CONNECTION_SECONDS};
  for (int i = 0; i <= is_dual; i++) open_sender(&senders[i], i, (uint16_t)atoi(argv[1]));
  char line[64];
  while (fgets(line, sizeof line, stdin) != NULL) {
    const char *duration = strchr(line, ' ');
    phase = line[0] == 'f' ? FILL : line[0] == 'a' ? AGAIN : line[0] == 'm' ? MIX : CENSUS;
    double length, rate;
    int server, count;
    if (sscanf(line, "queued %lf %d %d", &length, &server, &count) == 3) run_queued(length, server, (uint32_t)count);
    else if (sscanf(line, "paced %lf %lf", &length, &rate) == 2) run_paced(length, rate);
    else run(duration == NULL ? 0 : atof(duration));
    if (in_flight > 0) return 1;
  }
  return 0;
}
