import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeMetainfo } from '../../../src/bittorrent/metainfo-create.ts';
import { ConcurrencyLimit } from '../../../src/runtime/concurrency-limit.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../../harness/programs.ts';
import { type RunOptions, SWARMKEEPER, temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { type Machine, ShapedLan } from '../shaped-lan.ts';
import { Cluster, MOVING_ADDRESS, TRACKER_PORT } from './cluster.ts';
import type { Downloader } from './downloaders.ts';
import { type Layout, type Order, rotationsOf } from './layouts.ts';
import { startNameServer } from './name-server.ts';
import { type Packet, Router } from './router.ts';
import { seatOn } from './seat.ts';
import { randomFile, type SmallFile, seed } from './seeder.ts';

/** More clients that start at the same time would wait for the CPU, and that would count as their time. */
const STARTS_AT_ONCE = 3;
/** A client that shuffles three machines needs more attempts only once in ten million downloads. */
const MAX_ATTEMPTS = 40;
/** The router records the times, so this does not affect them. */
const POLL_MS = 200;

/** A client, and the way in which its torrent names the cluster. */
export interface Pairing {
  readonly downloader: Downloader;
  readonly layout: Layout;
}

/** A download that has not begun. Its seeder is known to the cluster. */
export interface Download extends Pairing {
  readonly file: SmallFile;
}

export interface Outcome {
  /** From adding the torrent until the first packet to the seeder. Infinity if the limit passed first. */
  readonly seconds: number;
  /** When the client first used each address and protocol of the cluster. */
  readonly asked: readonly string[];
}

interface Parts {
  readonly folder: string;
  readonly cluster: Cluster;
  readonly router: Router;
  readonly seeder: Machine;
  readonly launcher: string;
  readonly orders: readonly Order[];
}

/** For a test's `skip`: the missing programs, or false if none is missing. */
export function missingForStage(): string | false {
  return missingPrograms('ip', 'nft', 'tcpdump');
}

/** A cluster of three and a seeder on one network, and clients behind a router. Call `enterPrivateNetwork` first. */
export class Stage implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly #parts: Parts;
  readonly #release: AsyncDisposableStack;
  readonly #starts = new ConcurrencyLimit(STARTS_AT_ONCE);
  #deadHost: string | undefined;

  /** @param options for the instances. The seeder runs the same program */
  static async open(options: RunOptions): Promise<Stage> {
    await using stack = new AsyncDisposableStack();
    const { path: folder } = stack.use(await temporaryFolder());
    const lan = stack.use(new ShapedLan());
    const [seeder, ...machines] = Array.from({ length: 4 }, () => lan.add(Number.POSITIVE_INFINITY));
    const router = stack.use(await Router.start([seeder, ...machines]));
    const orders = rotationsOf(machines.map(({ host }) => host));
    stack.use(await startNameServer(ShapedLan.host, new Map(orders.map(({ name, hosts }) => [name, hosts])), folder));
    const cluster = stack.use(await Cluster.start(machines, folder, options));
    const launcher = options.program ?? SWARMKEEPER;
    return new Stage({ folder, cluster, router, seeder, launcher, orders }, stack.move());
  }

  private constructor(parts: Parts, release: AsyncDisposableStack) {
    this.cluster = parts.cluster;
    this.#parts = parts;
    this.#release = release;
  }

  /** Seeds one file for each pairing. The seeder tells only the master, so the other instances must learn of it from there. */
  async prepare(pairings: readonly Pairing[]): Promise<Download[]> {
    const { folder, seeder, launcher } = this.#parts;
    const downloads = pairings.map((pairing) => ({
      ...pairing,
      file: randomFile(pairing.downloader.isPrivate ?? false),
    }));
    const files = downloads.map(({ file }) => file);
    const master = await this.cluster.master();
    await seed(files, master.host, this.#release.use(seatOn(seeder, folder)), launcher);
    return downloads;
  }

  /** Cuts the power of the master's machine, and returns the milliseconds until the others serve again. */
  async cutPower(): Promise<number> {
    const { dead, outageMs } = await this.cluster.cutPowerOfMaster();
    this.#deadHost = dead.host;
    // The address moves only once, and too soon for most clients. So each one meets the same outage at the router.
    this.#parts.router.loseFirstPackets(MOVING_ADDRESS, outageMs);
    return outageMs;
  }

  /**
   * Downloads with a new client, and checks the file. After the power cut, only a client that asks the dead machine first counts.
   * Others are replaced, with the machines in another order.
   * @param limitMs for finding the seeder
   */
  async run(download: Download, limitMs: number): Promise<Outcome> {
    const { router, orders } = this.#parts;
    const machine = router.addClient();
    const deadFirst = orders.findIndex(({ hosts }) => hosts[0] === this.#deadHost);
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const order = orders[(Math.max(0, deadFirst) + attempt) % orders.length];
      const outcome = await this.#attempt(download, machine, order, limitMs);
      if (outcome) return outcome;
    }
    throw new Error(`${download.downloader.name} never asked the dead machine first`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#release.disposeAsync();
  }

  /** Returns undefined if the client avoids the dead machine. */
  async #attempt(download: Download, machine: Machine, order: Order, limitMs: number): Promise<Outcome | undefined> {
    const { downloader, layout, file } = download;
    const { router, seeder } = this.#parts;
    await using seat = seatOn(machine, this.#parts.folder);
    const folder = join(seat.homeFolder, 'downloads');
    const torrent = join(seat.homeFolder, 'download.torrent');
    await writeFile(torrent, encodeMetainfo(file.info, { trackers: layout.tiers(order) }));
    let addedUnixMs = 0;
    const sent = () => router.sentBy(machine).filter(({ unixMs }) => unixMs >= addedUnixMs);
    const requests = () => sent().filter(({ port }) => port === TRACKER_PORT);
    const explain = (cause: Error): never => {
      throw new Error(`${cause.message}\n${downloader.name} printed:\n${seat.output()}`, { cause });
    };

    const client = await this.#starts.run(new AbortController().signal, async () => {
      const started = await downloader.start(seat);
      addedUnixMs = Date.now();
      await started.add({ sha1: file.sha1, source: { torrent }, folder });
      await waitFor('the first request to a tracker', () => requests().length > 0).catch(explain);
      return started;
    });
    if (this.#deadHost && ![this.#deadHost, MOVING_ADDRESS].includes(requests()[0].host)) return undefined;

    const contact = () => sent().find(({ host }) => host === seeder.host);
    while (!contact() && Date.now() < addedUnixMs + limitMs) await sleep(POLL_MS);
    const seconds = ((contact()?.unixMs ?? Number.POSITIVE_INFINITY) - addedUnixMs) / 1_000;
    const asked = this.#describe(requests(), addedUnixMs);
    if (Number.isFinite(seconds)) {
      await waitFor('the download to complete', () => client.isComplete(file.sha1)).catch(explain);
      // Some clients keep the last pieces in memory for a moment.
      const isRight = async () => file.bytes.equals(await readFile(join(folder, file.name)));
      await waitFor('the right bytes in the file', isRight).catch(explain);
    }
    return { seconds, asked };
  }

  #describe(requests: readonly Packet[], addedUnixMs: number): string[] {
    const byTarget = Map.groupBy(
      requests,
      ({ protocol, host }) => `${protocol} ${host === this.#deadHost ? 'dead' : host}`,
    );
    return [...byTarget].map(
      ([target, [first]]) => `${target} at ${((first.unixMs - addedUnixMs) / 1_000).toFixed(1)} s`,
    );
  }
}
