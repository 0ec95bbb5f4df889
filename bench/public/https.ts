/** The load of a public tracker at which a quarter of the requests come by HTTPS. */
import { processSeconds, threadSeconds } from '../cpu-use.ts';
import { announceAtRate, announceTarget, type HttpsAnnounce } from '../https/clients.ts';
import { median } from '../median.ts';
import type { Report } from '../runner/report.ts';
import type { RunningServer } from '../server.ts';
import { format } from '../table.ts';
import type { Clients } from './clients.ts';

export interface HttpsEntrant {
  readonly label: string;
  readonly threads: number;
  readonly tracker: RunningServer;
  /** Undefined if the tracker serves HTTPS itself. */
  readonly proxy: RunningServer | undefined;
  /** Those that use UDP. */
  readonly clients: Clients;
  /** Returns the CPU time of the tracker once it has done all its work. */
  finishedSeconds(): Promise<number>;
}

export interface HttpsOptions {
  readonly hashes: readonly string[];
  readonly seconds: number;
  readonly rounds: number;
  /** Of the announces by HTTPS. */
  readonly perSecond: number;
}

interface Round {
  /** Answers per CPU second of the tracker and its proxy. */
  readonly rate: number;
  readonly busiestShare: number;
}

const UDP_PER_HTTPS = 3;
const PEERS = 1_000;
/** The first announces of each thread run before the compiler has seen their code. */
const WARM_UP_ANNOUNCES_PER_THREAD = 2_000;

export async function compareWithHttps(
  entrants: readonly HttpsEntrant[],
  options: HttpsOptions,
  report: Report,
): Promise<void> {
  const runs = entrants.map((entrant) => ({ entrant, next: announces(options.hashes), rounds: [] as Round[] }));
  for (const { entrant, next } of runs) {
    const warmUp = entrant.proxy ? PEERS : WARM_UP_ANNOUNCES_PER_THREAD * entrant.threads;
    await measure(entrant, { ...options, seconds: warmUp / options.perSecond }, next, report);
  }
  for (let round = 1; round <= options.rounds; round++) {
    for (const { entrant, next, rounds } of runs) rounds.push(await measure(entrant, options, next, report));
    const rates = runs.map(({ entrant, rounds }) => `${entrant.label} ${format(rounds.at(-1)!.rate, 0)}`);
    report.lines(`round ${round}, a quarter by HTTPS: ${rates.join(', ')}`);
  }
  const rows = runs.map(({ entrant, rounds }) => {
    const ours = runs.find((run) => !run.entrant.proxy && run.entrant.threads === entrant.threads)?.rounds ?? [];
    const ratio = median(ours.map(({ rate }, round) => rate / rounds[round].rate));
    const busiest = median(rounds.map(({ busiestShare }) => busiestShare));
    if (entrant.proxy) report.atLeast(`x${entrant.threads}, a quarter by HTTPS / nginx with opentracker`, 1, ratio);
    else if (entrant.threads >= 4)
      report.atMost(`x${entrant.threads}, HTTPS, share of the busiest thread`, 0.4, busiest);
    const rate = format(median(rounds.map(({ rate }) => rate)), 0);
    return entrant.proxy
      ? [entrant.label, rate, format(ratio, 2), '']
      : [entrant.label, rate, '', `${format(100 * busiest, 0)} %`];
  });
  report.table([['a quarter by HTTPS', 'answers/CPU s', 'ours / theirs', 'busiest thread'], ...rows]);
}

async function measure(
  { label, tracker, proxy, clients, finishedSeconds }: HttpsEntrant,
  options: HttpsOptions,
  next: () => HttpsAnnounce,
  report: Report,
): Promise<Round> {
  const proxySeconds = () => (proxy ? processSeconds(proxy.pid) : 0);
  const before = processSeconds(tracker.pid) + proxySeconds();
  const threadsBefore = threadSeconds(tracker.pid);
  const [udp, https] = await Promise.all([
    clients.ask(`paced ${options.seconds} ${UDP_PER_HTTPS * options.perSecond}`),
    announceAtRate((proxy ?? tracker).port, options, next),
  ]);
  const used = (await finishedSeconds()) + proxySeconds() - before;
  const failed = https.failed + udp.unanswered + udp.errors;
  if (failed > 0) report.wrong(`${label}, a quarter by HTTPS: ${failed} without a right answer`);
  const threads = Array.from(threadSeconds(tracker.pid), ([thread, now]) => now - (threadsBefore.get(thread) ?? 0));
  const answers = https.answered + udp.connects + udp.announces + udp.scrapes;
  return { rate: answers / used, busiestShare: Math.max(...threads) / used };
}

/** The peers take turns, each from its own address. One announce in ten comes from a new peer, as in the mix by UDP. */
function announces(hashes: readonly string[]): () => HttpsAnnounce {
  const ports = new Array<number>(PEERS).fill(1_024);
  let count = 0;
  return () => {
    const peer = count++ % PEERS;
    const isNew = Math.random() < 0.1;
    if (isNew) ports[peer]++;
    // The same long tail as in clients.c.
    const hash = hashes[Math.floor((peer / PEERS) ** 3 * hashes.length)];
    const fields = `port=${ports[peer]}&uploaded=0${isNew ? '&event=started' : ''}`;
    return { source: `198.19.${peer >> 7}.${1 + (peer & 127)}`, target: announceTarget(hash, peer, fields) };
  };
}
