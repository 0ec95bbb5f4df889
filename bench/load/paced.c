/*
 * Open loop: sends announces at a fixed rate, whatever the server does, and measures how long each reply takes.
 *
 * The clock starts when an announce is due, not when it leaves. So a stall of the server counts for every announce that it delayed
 * (no coordinated omission). An announce that is never answered counts with the time it has waited. If this program itself was held
 * up, the schedule is moved by the same time, so the server is neither blamed for it nor flooded afterwards.
 */
#include "cpu.h"
#include "histogram.h"
#include "sender.h"
#include "phases.h"
#include "report.h"

enum {
  SLOTS_PER_SENDER = 4096,
  DRAIN_NS = 1000 * 1000 * 1000, /* how long to wait for missing replies after the last announce */
  TIMEOUT_CHECK_NS = 10 * 1000 * 1000,
  OWN_PAUSE_NS = 1000 * 1000, /* a pass never waits, so a longer one means that other programs used the core */
};

static void record_reply(void *context, const struct slot *slot, uint64_t now_ns) {
  record(context, now_ns - slot->due_ns);
}

struct schedule {
  double interval_ns;
  uint64_t began_ns;
  uint64_t issued;
  uint64_t wanted;
};

static uint64_t due_ns(const struct schedule *s) {
  return s->began_ns + (uint64_t)((double)s->issued * s->interval_ns);
}

/* Sends all announces that are due, sender by sender. Without a free slot, an announce stays due. */
static void send_due(struct announcer *a, struct schedule *s, uint64_t positions, uint64_t *random, uint64_t now) {
  while (s->issued < s->wanted && due_ns(s) <= now) {
    struct sender *sender = &a->senders[s->issued % a->options->sources];
    if (sender->free_count == 0) break;
    struct peer peer = population_pick(a->population, sender->source, positions, random);
    sender_announce(a, sender, peer, due_ns(s), now);
    s->issued++;
  }
  for (uint32_t i = 0; i < a->options->sources; i++) sender_flush(a, &a->senders[i]);
}

/* Announces that were never answered, or never left, have waited at least until now. */
static void record_unanswered(const struct announcer *a, struct schedule *s, struct histogram *h, uint64_t now) {
  for (uint32_t i = 0; i < a->options->sources; i++) {
    const struct sender *sender = &a->senders[i];
    for (uint32_t j = 0; j < sender->slot_count; j++)
      if (sender->slots[j].transaction != 0) record(h, now - sender->slots[j].due_ns);
  }
  for (; s->issued < s->wanted; s->issued++) record(h, now > due_ns(s) ? now - due_ns(s) : 0);
}

int run_paced(const struct options *options, const struct population *population) {
  static struct announcer a = {.everyone_registered = true};
  static struct histogram histogram;
  announcer_open(&a, options, population, SLOTS_PER_SENDER);
  uint64_t positions = population_positions(population);
  uint64_t random = 0x5eed;
  struct schedule schedule = {.interval_ns = 1e9 / options->rate,
                              .began_ns = now_nanoseconds(),
                              .wanted = (uint64_t)(options->rate * options->seconds)};
  struct server_ticks server = server_ticks_now(options);
  uint64_t own_cpu_ns = own_cpu_nanoseconds(), really_began = schedule.began_ns;
  uint64_t now = schedule.began_ns, next_check = 0;
  uint64_t give_up = now + (uint64_t)(options->seconds * 1e9) + DRAIN_NS;
  while (a.tally.acknowledged < schedule.wanted && now < give_up) {
    send_due(&a, &schedule, positions, &random, now);
    for (uint32_t i = 0; i < options->sources; i++) sender_receive(&a, &a.senders[i], record_reply, &histogram);
    uint64_t before = now;
    now = now_nanoseconds();
    if (now - before > OWN_PAUSE_NS) {
      schedule.began_ns += now - before;
      give_up += now - before;
    }
    if (now < next_check) continue;
    next_check = now + TIMEOUT_CHECK_NS;
    for (uint32_t i = 0; i < options->sources; i++) sender_check_timeouts(&a, &a.senders[i], now);
  }
  own_cpu_ns = own_cpu_nanoseconds() - own_cpu_ns;
  uint64_t unanswered = schedule.wanted - a.tally.acknowledged;
  record_unanswered(&a, &schedule, &histogram, now);
  report_begin("rate");
  report_number("perSecond", (double)a.tally.acknowledged / ((double)(now - schedule.began_ns) / 1e9));
  report_number("wantedPerSecond", options->rate);
  report_server(server, options);
  report_number("p50Us", percentile_us(&histogram, 0.50));
  report_number("p99Us", percentile_us(&histogram, 0.99));
  report_number("p999Us", percentile_us(&histogram, 0.999));
  report_number("maxUs", (double)histogram.max_us);
  report_number("loadHeldUp", 1 - (double)own_cpu_ns / (double)(now - really_began));
  report_count("unanswered", unanswered);
  int code = report_tally(&a.tally, a.tally.acknowledged > 0);
  announcer_close(&a);
  return code;
}
