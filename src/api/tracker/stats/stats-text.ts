// The counters of an instance in the shapes of opentracker's /stats. Programs read these by line and by word, so even the name and the
// spelling must stay as they are there.

import type { TrackerMetrics } from '../../../tracker/tracker.ts';

export interface Stats extends Pick<TrackerMetrics, 'counters' | 'swarms' | 'peers' | 'seeders'> {
  readonly trackerId: number;
  readonly version: string;
  readonly uptimeSeconds: number;
  readonly fullScrapes: { readonly count: number; readonly bytes: number };
}

/** Makes the reply, by the value of `mode`. */
export const STATS_MODES: ReadonlyMap<string, (stats: Stats) => string> = new Map(
  Object.entries({
    peer: (stats) => contents(stats, stats.peers, stats.seeders),
    torr: (stats) => contents(stats, stats.swarms, 0),
    conn: (stats) => connections(stats, 'connections', tcpRequests(stats) + udpRequests(stats), successes(stats)),
    tcp4: (stats) => connections(stats, 'tcp4 stats', tcpRequests(stats), stats.counters.httpAnnounces),
    udp4: (stats) => connections(stats, 'udp4 stats', udpRequests(stats), udpSuccesses(stats)),
    syncs: (stats) => connections(stats, 'connections', 0, 0),
    scrp(stats) {
      const { httpScrapes, udpScrapes } = stats.counters;
      const text = `opentracker scrape stats, ${perSecond(stats, httpScrapes + udpScrapes)} scrape/s (tcp and udp)`;
      return mrtg(stats, httpScrapes, udpScrapes, text);
    },
    fscr(stats) {
      const { count, bytes } = stats.fullScrapes;
      const rates = `${perSecond(stats, count)} conns/s :: ${perSecond(stats, bytes)} bytes/s.`;
      // The factor is opentracker's. It makes a rare event visible in a graph of events per second.
      return mrtg(stats, count * 1_000, bytes, `opentracker full scrape stats, ${rates}`);
    },
    completed(stats) {
      const { downloadsCompleted } = stats.counters;
      const perHour = Math.floor(downloadsCompleted / Math.max(1, hours(stats)));
      return mrtg(stats, downloadsCompleted, 0, `opentracker, ${perHour} completed/h.`);
    },
    herr: ({ counters }) =>
      ['302 RED', '400 ...', '400 PAR', '400 COM', '403 IP ', '404 INV', '500 SRV']
        .map((name) => `${name} ${name === '400 PAR' ? counters.httpFailures : 0}\n`)
        .join(''),
    renew: () => RENEW_MINUTES.map((minute) => `${minute} 0\n`).join(''),
    version: ({ version }) => `Swarmkeeper ${version}\n`,
    everything,
  } satisfies Record<string, (stats: Stats) => string>),
);

function contents({ swarms }: Stats, first: number, second: number): string {
  return `${first}\n${second}\nopentracker serving ${swarms} torrents\nopentracker`;
}

function connections(stats: Stats, title: string, all: number, successful: number): string {
  const rates = `${perSecond(stats, all)} conns/s :: ${perSecond(stats, successful)} success/s.`;
  return mrtg(stats, all, successful, `opentracker ${title}, ${rates}`);
}

/** The four lines that MRTG reads: two counters, the uptime and a title. */
function mrtg(stats: Stats, first: number, second: number, title: string): string {
  return `${first}\n${second}\n${stats.uptimeSeconds} seconds (${hours(stats)} hours)\n${title}`;
}

function everything(stats: Stats): string {
  const { counters } = stats;
  const errors = HTTP_ERRORS.map(
    (code) => `<count code="${code}">${code === '400 Invalid Parameter' ? counters.httpFailures : 0}</count>`,
  );
  const lines = element('stats', [
    ...values({ tracker_id: stats.trackerId }),
    ...element('version', [`Swarmkeeper ${stats.version}`, ...Array<string>(VERSION_LINES - 1).fill('-')]),
    ...values({ uptime: stats.uptimeSeconds }),
    ...element('torrents', values({ count_mutex: stats.swarms, count_iterator: stats.swarms })),
    ...element('peers', values({ count: stats.peers })),
    ...element('seeds', values({ count: stats.seeders })),
    ...element('completed', values({ count: counters.downloadsCompleted })),
    ...element('connections', [
      ...element(
        'tcp',
        values({ accept: tcpRequests(stats), announce: counters.httpAnnounces, scrape: counters.httpScrapes }),
      ),
      ...element(
        'udp',
        values({
          overall: udpRequests(stats),
          connect: counters.udpConnects,
          announce: counters.udpAnnounces,
          scrape: counters.udpScrapes,
          missmatch: counters.udpBadConnectionId,
        }),
      ),
      ...element('livesync', values({ count: 0 })),
    ]),
    ...element('debug', [
      ...element(
        'renew',
        RENEW_MINUTES.map((minute) => `<count interval="${minute}">0</count>`),
      ),
      ...element('http_error', errors),
      ...element('mutex_stall', values({ count: 0 })),
    ]),
  ]);
  return ['<?xml version="1.0" encoding="UTF-8"?>', ...lines].join('\n');
}

function element(name: string, lines: readonly string[]): string[] {
  return [`<${name}>`, ...lines.map((line) => `  ${line}`), `</${name}>`];
}

function values(numbers: Readonly<Record<string, number>>): string[] {
  return Object.entries(numbers).map(([name, value]) => `<${name}>${value}</${name}>`);
}

function tcpRequests({ counters }: Stats): number {
  return counters.httpAnnounces + counters.httpScrapes + counters.httpFailures + counters.httpForwarded;
}

function udpRequests(stats: Stats): number {
  const { udpScrapes, udpErrors, udpMalformed, udpBadConnectionId, udpForwarded } = stats.counters;
  return udpSuccesses(stats) + udpScrapes + udpErrors + udpMalformed + udpBadConnectionId + udpForwarded;
}

function udpSuccesses({ counters }: Stats): number {
  return counters.udpConnects + counters.udpAnnounces;
}

function successes(stats: Stats): number {
  return stats.counters.httpAnnounces + udpSuccesses(stats);
}

function perSecond({ uptimeSeconds }: Stats, count: number): number {
  return Math.floor(count / Math.max(1, uptimeSeconds));
}

function hours({ uptimeSeconds }: Stats): number {
  return Math.floor(uptimeSeconds / 3_600);
}

/** opentracker has a line for each of its source files. With as many, all later values are on the same lines as there. */
const VERSION_LINES = 14;
const RENEW_MINUTES = Array.from({ length: 45 }, (_, minute) => String(minute).padStart(2, '0'));
const HTTP_ERRORS = [
  '302 Redirect',
  '400 Parse Error',
  '400 Invalid Parameter',
  '400 Invalid Parameter (compact=0)',
  '400 Not Modest',
  '402 Payment Required',
  '403 Access Denied',
  '404 Not found',
  '500 Internal Server Error',
];
