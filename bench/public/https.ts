/** The load of a public tracker at which a quarter of the requests come by HTTPS. */
import { hashesOf, type Population, type Tally } from '../clients/clients.ts';
import { processSeconds } from '../cpu-use.ts';
import type { CertificateFiles } from '../https/certificate.ts';
import { announceAtRate, announceTarget, type HttpsAnnounce } from '../https/clients.ts';
import { median } from '../median.ts';
import { startNginx } from '../rivals/nginx.ts';
import type { Report } from '../runner/report.ts';
import type { RunningServer } from '../server.ts';
import { format } from '../table.ts';
import { paceOf } from './pace.ts';
import { type Entrant, labelOf, Trial } from './trial.ts';

export interface HttpsOptions {
  readonly population: Population;
  readonly certificate: CertificateFiles;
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
/** This many peers arrive per second even on a slow machine, and reach the tables. */
const SLOWEST_FILL = 15_000;
/** The longest wait for a checkpoint of the tables, which follows each phase. */
const CHECKPOINT_SECONDS = 10;

/** @param entrants Swarmkeeper, and opentracker, which gets nginx in front of it */
export async function compareHttps(entrants: readonly Entrant[], options: HttpsOptions, report: Report): Promise<void> {
  const runs = entrants.map((entrant) => ({ ...entrant, rounds: [] as Round[] }));
  for (let round = 1; round <= options.rounds; round++) {
    for (const run of runs) run.rounds.push(await runRound(run, options, report));
    const rates = runs.map((run) => `${labelOf(run)} ${format(run.rounds.at(-1)!.rate, 0)}`);
    report.lines(`round ${round}, a quarter by HTTPS, answers per CPU second: ${rates.join(', ')}`);
  }
  const rows = runs.map((run) => {
    const { name, threads, rounds } = run;
    const rate = format(median(rounds.map(({ rate }) => rate)), 0);
    if (name === 'swarmkeeper') {
      const busiest = median(rounds.map(({ busiestShare }) => busiestShare));
      if (threads >= 4) report.atMost(`x${threads}, HTTPS, share of the busiest thread`, 0.4, busiest);
      return [labelOf(run), rate, '', `${format(100 * busiest, 0)} %`];
    }
    const ours = runs.find((other) => other.name === 'swarmkeeper' && other.threads === threads)?.rounds ?? [];
    const ratio = median(ours.map(({ rate }, round) => rate / rounds[round].rate));
    report.atLeast(`x${threads}, a quarter by HTTPS / nginx with opentracker`, 1, ratio);
    return [`nginx with ${labelOf(run)}`, rate, format(ratio, 2), ''];
  });
  report.table([['a quarter by HTTPS', 'answers/CPU s', 'ours / theirs', 'busiest thread'], ...rows]);
}

async function runRound(entrant: Entrant, options: HttpsOptions, report: Report): Promise<Round> {
  const { population, perSecond, seconds, certificate } = options;
  const warmUpSeconds = (WARM_UP_ANNOUNCES_PER_THREAD * entrant.threads) / perSecond;
  // Most peers get no turn at this low rate, so the whole round must fit into their lifetime.
  const intervalSeconds = Math.ceil(population.peers / SLOWEST_FILL + warmUpSeconds + seconds + 2 * CHECKPOINT_SECONDS);
  await using trial = await Trial.start(entrant, { population, intervalSeconds, certificate }, report);
  await using cleanup = new AsyncDisposableStack();
  const proxy = trial.isOurs ? undefined : await startNginx(trial.server, certificate);
  cleanup.defer(async () => await proxy?.stop('SIGKILL'));
  await trial.measure('fill', () => trial.clients.fill());
  await trial.agePeers();
  const next = announces(hashesOf(population, 0));
  await measure(trial, proxy, { ...options, seconds: warmUpSeconds }, next);
  return await measure(trial, proxy, options, next);
}

async function measure(
  trial: Trial,
  proxy: RunningServer | undefined,
  options: HttpsOptions,
  next: () => HttpsAnnounce,
): Promise<Round> {
  const { server, clients, minAgeSeconds } = trial;
  const udpPhase = { ...paceOf(UDP_PER_HTTPS * options.perSecond), seconds: options.seconds, minAgeSeconds };
  const sendBoth = async (): Promise<Tally> => {
    const [udp, https] = await Promise.all([
      clients.announce(udpPhase),
      announceAtRate((proxy ?? server).port, options, next),
    ]);
    if (https.failed > 0) trial.wrong('HTTPS', `${https.failed} announces got no right answer`);
    return { ...udp, requests: udp.requests + https.answered };
  };
  const proxySeconds = (): number => (proxy ? processSeconds(proxy.pid) : 0);
  const proxyBefore = proxySeconds();
  const { requests, cpuSeconds, threads } = await trial.measure('HTTPS', sendBoth);
  const used = cpuSeconds + proxySeconds() - proxyBefore;
  return { rate: requests / used, busiestShare: Math.max(...threads.values()) / used };
}

/** The peers take turns, each from its own address. One announce in ten comes from a new peer. */
function announces(hashes: readonly string[]): () => HttpsAnnounce {
  const ports = new Array<number>(PEERS).fill(1_024);
  let count = 0;
  return () => {
    const peer = count++ % PEERS;
    const isNew = Math.random() < 0.1;
    if (isNew) ports[peer]++;
    // The cube gives the swarms a long tail.
    const hash = hashes[Math.floor((peer / PEERS) ** 3 * hashes.length)];
    const fields = `port=${ports[peer]}&uploaded=0${isNew ? '&event=started' : ''}`;
    return { source: `198.19.${peer >> 7}.${1 + (peer & 127)}`, target: announceTarget(hash, peer, fields) };
  };
}
