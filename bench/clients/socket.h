/* One socket sends from all addresses (IP_PKTINFO), in batches, and only to 127.0.0.1. */
#ifndef SOCKET_H
#define SOCKET_H

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BATCH = 64, PACKET_BYTES = 256, BUFFER_BYTES = 32 << 20 };

static int udp;
static struct sockaddr_in tracker;

static struct {
  uint8_t packets[BATCH][PACKET_BYTES];
  _Alignas(struct cmsghdr) uint8_t controls[BATCH][CMSG_SPACE(sizeof(struct in_pktinfo))];
  struct iovec vectors[BATCH];
  struct mmsghdr messages[BATCH];
  int count;
} outbox;

static void fail(const char *what) {
  perror(what);
  exit(1);
}

static void open_socket(uint16_t port) {
  tracker = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  udp = socket(AF_INET, SOCK_DGRAM, 0);
  if (setsockopt(udp, SOL_SOCKET, SO_RCVBUFFORCE, &(int){BUFFER_BYTES}, sizeof(int)) < 0) fail("clients: SO_RCVBUFFORCE");
}

static void flush(void) {
  for (int sent = 0; sent < outbox.count;) {
    int count = sendmmsg(udp, outbox.messages + sent, (unsigned)(outbox.count - sent), 0);
    if (count < 0) fail("clients: sendmmsg");
    sent += count;
  }
  outbox.count = 0;
}

/* Returns a zeroed packet. Fill it, and then call `send_packet`. */
static uint8_t *new_packet(void) { return memset(outbox.packets[outbox.count], 0, PACKET_BYTES); }

static void send_packet(size_t length, uint32_t source) {
  int i = outbox.count++;
  outbox.vectors[i] = (struct iovec){outbox.packets[i], length};
  struct msghdr *header = &outbox.messages[i].msg_hdr;
  *header = (struct msghdr){&tracker, sizeof tracker, &outbox.vectors[i], 1, outbox.controls[i], sizeof outbox.controls[i], 0};
  struct cmsghdr *control = CMSG_FIRSTHDR(header);
  *control = (struct cmsghdr){CMSG_LEN(sizeof(struct in_pktinfo)), IPPROTO_IP, IP_PKTINFO};
  struct in_pktinfo from = {.ipi_spec_dst.s_addr = htonl(source)};
  memcpy(CMSG_DATA(control), &from, sizeof from);
  if (outbox.count == BATCH) flush();
}

/* Passes up to BATCH waiting replies to `take`, and returns their number. */
static int receive(void (*take)(const uint8_t *reply, uint32_t length)) {
  static uint8_t replies[BATCH][PACKET_BYTES];
  struct iovec vectors[BATCH];
  struct mmsghdr messages[BATCH];
  for (int i = 0; i < BATCH; i++) {
    vectors[i] = (struct iovec){replies[i], PACKET_BYTES};
    messages[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &vectors[i], .msg_iovlen = 1}};
  }
  int count = recvmmsg(udp, messages, BATCH, MSG_DONTWAIT, NULL);
  for (int i = 0; i < count; i++) take(replies[i], messages[i].msg_len);
  return count < 0 ? 0 : count;
}

#endif
