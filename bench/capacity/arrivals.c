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
#include <arpa/inet.h>
#include <endian.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SOURCES = 16384, PORTS = 64512, MAX_IN_FLIGHT = 4096, BATCH = 64, PACKET_BYTES = 192, REPLY_BYTES = 64 };
enum { CONNECT = 0, ANNOUNCE = 1, STARTED = 2, URL_DATA = 2, PROBE = MAX_IN_FLIGHT };
static const double RETRY_SECONDS = 1, CONNECTION_SECONDS = 60, PROBE_SECONDS = 0.005, STALLED_SECONDS = 600;

struct slot {
  uint32_t peer;
  uint32_t transaction; /* the slot in the low half, a count in the high half */
  double sent_at;       /* 0 if the slot is idle */
};

static struct slot slots[MAX_IN_FLIGHT + 1];
static struct { uint64_t id; double until; } connections[SOURCES];
static uint32_t peers, contents, users;
static bool named;
static int fd;
static double now;
static struct sockaddr_in server = {.sin_family = AF_INET};

static uint8_t packets[BATCH][PACKET_BYTES];
static _Alignas(struct cmsghdr) uint8_t controls[BATCH][CMSG_SPACE(sizeof(struct in_pktinfo))];
static struct iovec vectors[BATCH];
static struct mmsghdr messages[BATCH];
static int queued;

static void read_clock(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  now = (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static uint64_t splitmix(uint64_t x) {
  x += 0x9E3779B97F4A7C15ull;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ull;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBull;
  return x ^ (x >> 31);
}

static double larger(double a, double b) { return a > b ? a : b; }
static void put32(uint8_t *at, uint32_t value) { memcpy(at, &(uint32_t){htonl(value)}, 4); }
static uint32_t get32(const uint8_t *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }

static size_t write_announce(uint8_t *packet, uint32_t peer) {
  bool brings = peer < contents;
  double draw = (double)(splitmix(~(uint64_t)peer) >> 11) / 0x1p53;
  uint64_t content = brings ? peer : (uint64_t)(contents * draw * draw * draw * draw);
  uint64_t hash[3] = {splitmix(3 * content), splitmix(3 * content + 1), splitmix(3 * content + 2)};
  memcpy(packet, &connections[peer % SOURCES].id, 8);
  put32(packet + 8, ANNOUNCE);
  memcpy(packet + 16, hash, 20);
  put32(packet + 68, (named && brings) || peer % 5 == 0 ? 0 : 700000000);
  put32(packet + 80, STARTED);
  put32(packet + 92, 5);
  /* 25013 has no factor in common with PORTS, so an address uses no port twice. */
  memcpy(packet + 96, &(uint16_t){htons((uint16_t)(1024 + peer / SOURCES * 25013 % PORTS))}, 2);
  if (users > 0) {
    sprintf((char *)packet + 36, "-qB5000-%012u", peer);
    packet[98] = URL_DATA;
    packet[99] = (uint8_t)sprintf((char *)packet + 100, "/%032u/announce", peer % users);
    return 100u + packet[99];
  }
  if (!named || !brings) return 98;
  packet[98] = URL_DATA;
  packet[99] = (uint8_t)sprintf((char *)packet + 100, "/?name=%016llx.iso&size=700000000", (unsigned long long)splitmix(hash[0]));
  return 100u + packet[99];
}

static void flush(void) {
  if (queued > 0) sendmmsg(fd, messages, (unsigned)queued, 0);
  queued = 0;
}

/* Sends the slot's announce, or first a connect request if its address has no connection ID. */
static void ask(uint32_t number) {
  struct slot *slot = &slots[number];
  uint32_t source = slot->peer % SOURCES;
  uint8_t *packet = memset(packets[queued], 0, PACKET_BYTES);
  size_t length = 16;
  if (number != PROBE && connections[source].until > now) length = write_announce(packet, slot->peer);
  else memcpy(packet, &(uint64_t){htobe64(0x41727101980)}, 8);
  slot->transaction = ((slot->transaction >> 16) + 1) << 16 | number;
  slot->sent_at = now;
  put32(packet + 12, slot->transaction);
  vectors[queued] = (struct iovec){packet, length};
  struct msghdr *header = &messages[queued].msg_hdr;
  *header = (struct msghdr){&server, sizeof server, &vectors[queued], 1, controls[queued], sizeof controls[0], 0};
  struct cmsghdr *control = CMSG_FIRSTHDR(header);
  *control = (struct cmsghdr){CMSG_LEN(sizeof(struct in_pktinfo)), IPPROTO_IP, IP_PKTINFO};
  /* An odd factor scatters the addresses over 127.128.0.0/9. */
  struct in_pktinfo from = {.ipi_spec_dst.s_addr = htonl(0x7f800000 | ((source + 1) * 2654435761u & 0x7fffff))};
  memcpy(CMSG_DATA(control), &from, sizeof from);
  if (++queued == BATCH) flush();
}

static int receive(uint8_t replies[BATCH][REPLY_BYTES]) {
  struct iovec parts[BATCH];
  struct mmsghdr received[BATCH];
  for (int i = 0; i < BATCH; i++) {
    parts[i] = (struct iovec){replies[i], REPLY_BYTES};
    received[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &parts[i], .msg_iovlen = 1}};
  }
  poll(&(struct pollfd){fd, POLLIN, 0}, 1, 5);
  return recvmmsg(fd, received, BATCH, MSG_DONTWAIT, NULL);
}

int main(int argc, char **argv) {
  uint32_t in_flight = argc == 7 ? (uint32_t)atol(argv[4]) : 0;
  if (in_flight == 0 || in_flight > MAX_IN_FLIGHT) {
    fprintf(stderr, "usage: arrivals PORT PEERS CONTENTS IN_FLIGHT NAMED USERS, with at most %d in flight\n", MAX_IN_FLIGHT);
    return 2;
  }
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  server.sin_port = htons((uint16_t)atol(argv[1]));
  peers = (uint32_t)atol(argv[2]);
  contents = (uint32_t)atol(argv[3]);
  named = atol(argv[5]) == 1;
  users = (uint32_t)atol(argv[6]);
  fd = socket(AF_INET, SOCK_DGRAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3);
  if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){8 << 20}, sizeof(int)) < 0)
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){8 << 20}, sizeof(int));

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
    int count = receive(replies);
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
        memcpy(&connections[slot->peer % SOURCES].id, replies[i] + 8, 8);
        connections[slot->peer % SOURCES].until = now + CONNECTION_SECONDS;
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
