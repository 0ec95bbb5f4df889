/* Latencies in microseconds: exact below 128, then 64 buckets for each doubling (error below 1.6 %). */
#ifndef HISTOGRAM_H
#define HISTOGRAM_H

#include <stdint.h>

enum {
  BUCKET_BITS = 6,
  BUCKETS = 27 << BUCKET_BITS,
};

struct histogram {
  uint64_t counts[BUCKETS];
  uint64_t total;
  uint64_t max_us;
};

static uint32_t bucket_of(uint64_t us) {
  if (us < 2u << BUCKET_BITS) return (uint32_t)us;
  uint32_t shift = (uint32_t)(63 - __builtin_clzll(us)) - BUCKET_BITS;
  uint64_t bucket = ((uint64_t)shift << BUCKET_BITS) + (us >> shift);
  return bucket < BUCKETS ? (uint32_t)bucket : BUCKETS - 1;
}

static uint64_t bucket_start_us(uint32_t bucket) {
  if (bucket < 2u << BUCKET_BITS) return bucket;
  uint32_t shift = (bucket >> BUCKET_BITS) - 1;
  return (uint64_t)(bucket - (shift << BUCKET_BITS)) << shift;
}

static void record(struct histogram *h, uint64_t waited_ns) {
  uint64_t us = waited_ns / 1000;
  h->counts[bucket_of(us)]++;
  h->total++;
  if (us > h->max_us) h->max_us = us;
}

static double percentile_us(const struct histogram *h, double share) {
  uint64_t rank = (uint64_t)((double)h->total * share);
  uint64_t seen = 0;
  for (uint32_t i = 0; i < BUCKETS; i++) {
    seen += h->counts[i];
    if (seen > rank) return (double)bucket_start_us(i);
  }
  return (double)h->max_us;
}

#endif
