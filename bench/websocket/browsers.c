/*
 * WebTorrent clients, for npm run bench -- websocket. Each has a socket and an address of its own, and is a leecher of one content.
 *
 *   browsers PORT FIRST COUNT   connects the browsers FIRST to FIRST + COUNT - 1 to 127.0.0.1, lets each announce, and prints a line
 *
 * Then it reads a number of seconds from each line of its input. For that long, random browsers announce with five offers, and every
 * fifth offer is answered. It prints the result as one line of JSON.
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum {
  SWARM = 20,
  OFFERS = 5,
  IN_FLIGHT = 128,
  BUFFER_BYTES = 8192,
  EVENTS = 256,
  QUIET_MS = 300, /* after this silence, nothing more is expected */
  GIVE_UP_MS = 30000,
};
enum { TEXT = 1, PING = 9, PONG = 10 }; /* RFC 6455 */

/* As long as the description that Chromium makes for a data channel, with two candidates. */
static const char SDP[] =
    "v=0\\r\\no=- 4611731400430051336 2 IN IP4 127.0.0.1\\r\\ns=-\\r\\nt=0 0\\r\\na=group:BUNDLE 0\\r\\na=extmap-allow-mixed\\r\\n"
    "a=msid-semantic: WMS\\r\\nm=application 50000 UDP/DTLS/SCTP webrtc-datachannel\\r\\nc=IN IP4 192.0.2.1\\r\\n"
    "a=candidate:1467250027 1 udp 2113937151 9b36eaac-bb2e-49bb-bb78-21c41c499900.local 50000 typ host generation 0\\r\\n"
    "a=candidate:842163049 1 udp 1677729535 192.0.2.1 50000 typ srflx raddr 0.0.0.0 rport 0 generation 0\\r\\n"
    "a=ice-ufrag:abcd\\r\\na=ice-pwd:abcdefghijklmnopqrstuvwx\\r\\na=fingerprint:sha-256 00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:"
    "EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF\\r\\na=setup:actpass\\r\\na=mid:0\\r\\na=sctp-port:5000\\r\\n"
    "a=max-message-size:262144\\r\\n";

struct browser {
  int fd, filled;
  bool is_open, is_waiting;
  char buffer[BUFFER_BYTES];
};

static struct browser *browsers;
static int first, count, poller, in_flight;
static struct tally {
  long announces, offers, answers_sent, answers, failures;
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

/* Sends a frame whose text begins at byte 8. It must have 126 bytes or more. */
static void send_frame(int b, uint8_t *frame, int length) {
  static const uint8_t MASK[4] = {0x37, 0xfa, 0x21, 0x3d};
  uint8_t head[4] = {0x80 | TEXT, 0x80 | 126, (uint8_t)(length >> 8), (uint8_t)length};
  memcpy(frame, head, 4);
  memcpy(frame + 4, MASK, 4);
  for (int i = 0; i < length; i++) frame[8 + i] ^= MASK[i & 3];
  if (write(browsers[b].fd, frame, (size_t)length + 8) != length + 8) fail("browsers: write");
}

/* Real info-hashes have bytes above 127, which are two bytes in UTF-8. */
static int write_head(char *to, int b) {
  return sprintf(to, "{\"action\":\"announce\",\"info_hash\":\"éøÿ¿Å%015d\",\"peer_id\":\"-WW0208-%012d\"", (first + b) / SWARM, first + b);
}

static void announce(int b, int offers) {
  static char frame[BUFFER_BYTES];
  static long serial;
  char *at = frame + 8;
  at += write_head(at, b);
  at += sprintf(at, ",\"uploaded\":0,\"downloaded\":0,\"left\":1000,%s\"numwant\":%d,\"offers\":[",
                offers == 0 ? "\"event\":\"started\"," : "", offers);
  for (int i = 0; i < offers; i++) {
    at += sprintf(at, "%s{\"offer_id\":\"%020ld\",\"offer\":{\"type\":\"offer\",\"sdp\":\"", i == 0 ? "" : ",", serial++);
    at = stpcpy(stpcpy(at, SDP), "\"}}");
  }
  at = stpcpy(at, "]}");
  send_frame(b, (uint8_t *)frame, (int)(at - frame - 8));
  browsers[b].is_waiting = true;
  tally.announces++;
  in_flight++;
}

static const char *value_of(const char *text, size_t length, const char *key) {
  const char *found = memmem(text, length, key, strlen(key));
  return found == NULL ? NULL : found + strlen(key);
}

static void answer(int b, const char *offer, size_t length) {
  static char frame[BUFFER_BYTES];
  char *at = frame + 8;
  at += write_head(at, b);
  at += sprintf(at, ",\"to_peer_id\":\"%.20s\",\"offer_id\":\"%.20s\",\"answer\":{\"type\":\"answer\",\"sdp\":\"%s\"}}",
                value_of(offer, length, "\"peer_id\":\""), value_of(offer, length, "\"offer_id\":\""), SDP);
  send_frame(b, (uint8_t *)frame, (int)(at - frame - 8));
  tally.answers_sent++;
}

static void take(int b, const char *text, size_t length) {
  if (length > sizeof SDP && value_of(text, length, "\"offer\":")) {
    if (++tally.offers % OFFERS == 0) answer(b, text, length);
  } else if (length > sizeof SDP) {
    tally.answers++;
  } else {
    /* aquatic also replies to answers, so the replies are not counted. */
    tally.failures += value_of(text, length, "\"interval\":") == NULL;
    in_flight -= browsers[b].is_waiting;
    browsers[b].is_waiting = false;
  }
}

static void receive(int b) {
  struct browser *browser = &browsers[b];
  ssize_t bytes = read(browser->fd, browser->buffer + browser->filled, (size_t)(BUFFER_BYTES - browser->filled));
  if (bytes <= 0) fail("browsers: the tracker closed a socket");
  uint8_t *at = (uint8_t *)browser->buffer, *end = at + browser->filled + bytes;
  if (!browser->is_open) {
    const char *rest = value_of(browser->buffer, (size_t)(end - at), "\r\n\r\n");
    if (rest != NULL) {
      if (memcmp(at, "HTTP/1.1 101", 12) != 0) fail("browsers: the tracker refused a socket");
      browser->is_open = true;
      at = (uint8_t *)rest;
      in_flight--;
      announce(b, 0);
    }
  }
  while (browser->is_open && end - at >= 2 && (at[1] < 126 || end - at >= 4)) {
    int head = at[1] < 126 ? 2 : 4, length = at[1] < 126 ? at[1] : at[2] << 8 | at[3];
    if (end - at < head + length) break;
    if ((at[0] & 15) == TEXT) take(b, (char *)at + head, (size_t)length);
    if ((at[0] & 15) == PING && write(browser->fd, (uint8_t[6]){0x80 | PONG, 0x80}, 6) != 6) fail("browsers: write");
    at += head + length;
  }
  browser->filled = (int)(end - at);
  memmove(browser->buffer, at, (size_t)browser->filled);
}

/* Returns false after that long without an event. */
static bool turn(int timeout_ms) {
  struct epoll_event events[EVENTS];
  int ready = epoll_wait(poller, events, EVENTS, timeout_ms);
  for (int i = 0; i < ready; i++) receive((int)events[i].data.u32);
  return ready > 0;
}

static void await_replies(int most_in_flight) {
  while (in_flight > most_in_flight)
    if (!turn(GIVE_UP_MS)) fail("browsers: no reply");
}

static void open_browser(int b, uint16_t port) {
  static const char REQUEST[] =
      "GET /announce HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nOrigin: https://films.example\r\n"
      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
  struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7f010001u + (uint32_t)(first + b))};
  struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  int fd = browsers[b].fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  if (fd < 0) fail("browsers: socket");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (bind(fd, (struct sockaddr *)&own, sizeof own) < 0) fail("browsers: bind");
  if (connect(fd, (struct sockaddr *)&server, sizeof server) < 0) fail("browsers: connect");
  if (write(fd, REQUEST, sizeof REQUEST - 1) < 0) fail("browsers: write");
  epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN, .data.u32 = (uint32_t)b});
  in_flight++;
}

static void report(double duration) {
  printf("{\"seconds\":%.3f,\"announces\":%ld,\"offers\":%ld,\"answersSent\":%ld,\"answers\":%ld,\"failures\":%ld}\n", duration,
         tally.announces, tally.offers, tally.answers_sent, tally.answers, tally.failures);
  fflush(stdout);
  tally = (struct tally){0};
}

int main(int argc, char **argv) {
  if (argc != 4 || (count = atoi(argv[3])) < 2 * IN_FLIGHT) {
    fprintf(stderr, "usage: browsers PORT FIRST COUNT, with at least %d browsers\n", 2 * IN_FLIGHT);
    return 2;
  }
  first = atoi(argv[2]);
  browsers = calloc((size_t)count, sizeof *browsers);
  poller = epoll_create1(0);
  if (browsers == NULL || poller < 0) fail("browsers: start");
  double began = seconds();
  for (int b = 0; b < count; b++) {
    await_replies(IN_FLIGHT / 2);
    open_browser(b, (uint16_t)atoi(argv[1]));
  }
  await_replies(0);
  report(seconds() - began);
  for (char line[64]; fgets(line, sizeof line, stdin) != NULL;) {
    double duration = atof(line);
    for (double end = seconds() + duration; seconds() < end;) {
      await_replies(IN_FLIGHT - 1);
      int b = rand() % count;
      if (!browsers[b].is_waiting) announce(b, OFFERS);
    }
    await_replies(0);
    while (turn(QUIET_MS)) {
    }
    report(duration);
  }
  return 0;
}
