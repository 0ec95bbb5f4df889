/* The peers that arrivals.c describes, and the socket from which they announce. ../cost/changes.c continues with the same peers. */
#ifndef CLIENTS_H
#define CLIENTS_H

#include <arpa/inet.h>
#include <endian.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SOURCES = 16384, PORTS = 64512, BATCH = 64, PACKET_BYTES = 192, REPLY_BYTES = 64 };
enum { CONNECT = 0, ANNOUNCE = 1, URL_DATA = 2 };
enum event { NO_EVENT = 0, STARTED = 2, STOPPED = 3 };
static const double CONNECTION_SECONDS = 60;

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

static size_t write_announce(uint8_t *packet, uint32_t peer, enum event event) {
  bool brings = peer < contents;
  double draw = (double)(splitmix(~(uint64_t)peer) >> 11) / 0x1p53;
  uint64_t content = brings ? peer : (uint64_t)(contents * draw * draw * draw * draw);
  uint64_t hash[3] = {splitmix(3 * content), splitmix(3 * content + 1), splitmix(3 * content + 2)};
  memcpy(packet, &connections[peer % SOURCES].id, 8);
  put32(packet + 8, ANNOUNCE);
  memcpy(packet + 16, hash, 20);
  put32(packet + 68, (named && brings) || peer % 5 == 0 ? 0 : 700000000);
  put32(packet + 80, event);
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

static bool is_connected(uint32_t peer) { return connections[peer % SOURCES].until > now; }

static void keep_connection(uint32_t peer, const uint8_t *reply) {
  memcpy(&connections[peer % SOURCES].id, reply + 8, 8);
  connections[peer % SOURCES].until = now + CONNECTION_SECONDS;
}

/* Queues an announce of the peer, or else a connect request from its address. */
static void queue_request(bool announces, uint32_t peer, enum event event, uint32_t transaction) {
  uint32_t source = peer % SOURCES;
  uint8_t *packet = memset(packets[queued], 0, PACKET_BYTES);
  size_t length = 16;
  if (announces) length = write_announce(packet, peer, event);
  else memcpy(packet, &(uint64_t){htobe64(0x41727101980)}, 8);
  put32(packet + 12, transaction);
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

static int receive(uint8_t replies[BATCH][REPLY_BYTES], double wait_seconds) {
  struct iovec parts[BATCH];
  struct mmsghdr received[BATCH];
  for (int i = 0; i < BATCH; i++) {
    parts[i] = (struct iovec){replies[i], REPLY_BYTES};
    received[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &parts[i], .msg_iovlen = 1}};
  }
  long ns = (long)(larger(0, wait_seconds) * 1e9);
  ppoll(&(struct pollfd){fd, POLLIN, 0}, 1, &(struct timespec){ns / 1000000000, ns % 1000000000}, NULL);
  return recvmmsg(fd, received, BATCH, MSG_DONTWAIT, NULL);
}

static void open_socket(uint16_t server_port) {
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  server.sin_port = htons(server_port);
  fd = socket(AF_INET, SOCK_DGRAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3);
  if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){8 << 20}, sizeof(int)) < 0)
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){8 << 20}, sizeof(int));
}

#endif
