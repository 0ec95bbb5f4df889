import type { IncomingHttpHeaders } from 'node:http';

/** Larger values of a reset are Unix times. */
const LONGEST_SECONDS = 1e9;

/**
 * Returns the time until a quota that is used up begins again. It reads the header `RateLimit` in its present form
 * (`"api";r=0;t=55`) and in its earlier one (`remaining=0, reset=55`), and the separate headers that came before.
 */
export function parseRateLimit(headers: IncomingHttpHeaders, unixMs: number): number | undefined {
  const text = `${headers.ratelimit ?? ''}`;
  const numberIn = (part: string, name: string) => new RegExp(`\\b${name}=(\\d{1,12})\\b`).exec(part)?.[1];
  const separate = (name: string) => headers[`ratelimit-${name}`] ?? headers[`x-ratelimit-${name}`];
  const quotas = [
    ...text.split(',').map((policy) => ({ left: numberIn(policy, 'r'), reset: numberIn(policy, 't') })),
    { left: numberIn(text, 'remaining'), reset: numberIn(text, 'reset') },
    { left: separate('remaining'), reset: separate('reset') },
  ];
  const waitsMs = quotas.map(({ left = '0', reset }) => {
    const seconds = Number(left) === 0 ? Number(reset) : 0;
    return seconds > LONGEST_SECONDS ? seconds * 1_000 - unixMs : seconds * 1_000;
  });
  const longestMs = waitsMs.filter(Number.isFinite).reduce((most, ms) => Math.max(most, ms), 0);
  return longestMs > 0 ? longestMs : undefined;
}
