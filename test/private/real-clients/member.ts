import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BLOCK_BYTES } from '../../../src/bittorrent/peer-wire.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { type ControlledProgram, PATIENCE_MS, type RunningClient } from '../../clients/client.ts';
import { CLIENT_HOSTS } from '../../clients/private-network.ts';
import { type Content, PIECE_BYTES } from './content.ts';
import { Partner } from './partner.ts';
import type { Counters, Recorded, Recorder } from './recorder.ts';

/** A program, and how its counters differ from those of BEP 3. */
export interface Kind {
  readonly program: ControlledProgram;
  /** Its counters return to zero when the tracker accepts `stopped`, and not when it resumes. */
  readonly countsUntilStopIsAccepted?: boolean;
  /** It sends no `stopped` while another announce waits for its reply. */
  readonly sendsInTurn?: boolean;
  /** It sends no `stopped` when the program ends, so its user pauses it first. */
  readonly quitsSilently?: boolean;
  /** It replaces a failed `started` by a regular announce if its user asks for one. Left alone, it retries within seconds. */
  readonly retriesSoon?: boolean;
  /** After two failures, or one in a new process, it announces only if its user pauses it, or minutes later. */
  readonly retriesLate?: boolean;
  /** Bytes that it adds to `uploaded` for each block. */
  readonly blockOverhead?: number;
}

export interface MemberOptions {
  /** The user's ID at the site. */
  readonly id: string;
  readonly passkey: string;
  readonly kind: Kind;
  readonly role: 'seeds' | 'downloads';
  readonly content: Content;
  readonly recorder: Recorder;
  readonly folder: string;
}

/** How often a request is repeated that a client may ignore. */
const REPEAT_MS = 1_500;
/** A port for peers, and the next one for control. All ports are free in the private network. */
let lastPort = 7000;
const nextPort = () => (lastPort += 2);

/** A user of the site with one real client and one torrent. */
export class Member implements AsyncDisposable {
  readonly options: MemberOptions;
  readonly partner: Partner;
  /** Pieces that it was told to transfer so far. */
  #pieces = 0;
  #host = CLIENT_HOSTS[0][4];
  #port = nextPort();
  #running!: Pick<RunningClient, 'process' | 'controls'>;

  constructor(options: MemberOptions) {
    this.options = options;
    this.partner = new Partner(options.content);
    const { kind, recorder } = options;
    recorder.onAccepted = ({ event }) => {
      if (kind.countsUntilStopIsAccepted && event === 'stopped') recorder.run++;
    };
  }

  /** Where the tracker must list it. */
  get place(): { host: string; port: number } {
    return { host: this.options.recorder.router ?? this.#host, port: this.#port };
  }

  /** The bytes that its partner has counted, as this program would report them. */
  get transferred(): Counters {
    const { uploaded, downloaded } = this.partner;
    return { uploaded: uploaded + (uploaded / BLOCK_BYTES) * (this.options.kind.blockOverhead ?? 0), downloaded };
  }

  /** Starts the program with the files that it had before. */
  async start(): Promise<void> {
    const { kind, role, content, recorder, folder, passkey } = this.options;
    const [downloadFolder, homeFolder, metainfoPath] = ['files', 'home', 'a.torrent'].map((name) => join(folder, name));
    if (recorder.run === 0) {
      for (const path of [downloadFolder, homeFolder]) await mkdir(path, { recursive: true });
      await writeFile(metainfoPath, content.metainfo(`${recorder.url}/announce/${passkey}`));
      if (role === 'seeds') await writeFile(join(downloadFolder, content.name), content.bytes);
    }
    await recorder.beginRun();
    const place = { host: this.#host, port: this.#port, downloadFolder, homeFolder, metainfoPath };
    await this.#sends('its first announce', async () => {
      this.#running = await kind.program.start({ ...place, announcesOften: true });
    });
  }

  async quit(): Promise<void> {
    if (this.options.kind.quitsSilently) await this.pause();
    await this.#running.controls.quit();
  }

  crash(): Promise<void> {
    return this.#running.process[Symbol.asyncDispose]();
  }

  /** Pauses the torrent, and waits until `stopped` is on its way. */
  pause(): Promise<void> {
    return this.#sends('`stopped`', this.#running.controls.pause, isStopped);
  }

  /** The same with a frozen tracker, where an earlier announce may keep `stopped` from being sent. */
  pauseInVain(): Promise<void> {
    const isBlocked = () => this.options.kind.sendsInTurn === true && this.#isWaiting;
    return this.#sends('`stopped`', this.#running.controls.pause, isStopped, isBlocked);
  }

  async resume(): Promise<void> {
    const { kind, recorder } = this.options;
    if (!kind.countsUntilStopIsAccepted) await recorder.beginRun();
    await this.#running.controls.resume();
  }

  /** Chooses another address and port for the next start. */
  moveHouse(): void {
    this.#host = this.#otherHost;
    this.#port = nextPort();
    this.options.recorder.router = undefined;
  }

  /** Lets the running client listen at another address and port, as far as it can. */
  async listenElsewhere(): Promise<void> {
    const { listenAt } = this.#running.controls;
    if (listenAt === undefined) return;
    this.#port = nextPort();
    this.#host = await listenAt(this.#otherHost, this.#port);
  }

  /** Uploads or downloads this many more pieces. */
  async transfer(pieces: number): Promise<void> {
    const { controls } = this.#running;
    const isSeeder = this.options.role === 'seeds';
    if (isSeeder) this.partner.want(this.#pieces, this.#pieces + pieces);
    else this.partner.offer(this.#pieces + pieces);
    this.#pieces += pieces;
    const isDone = async () =>
      isSeeder ? this.partner.isSatisfied : (await controls.bytesDone()) === this.#pieces * PIECE_BYTES;
    const hurry = atMostEvery(300, async () => controls.choosePeers?.());
    await this.#until(`transfers ${pieces} pieces`, async () => {
      if (await isDone()) return true;
      this.partner.visit(this.#host, this.#port);
      await hurry();
      return false;
    });
    this.partner.leave();
  }

  transferRest(): Promise<void> {
    return this.transfer(this.options.content.bytes.length / PIECE_BYTES - this.#pieces);
  }

  /** Makes the client tell the tracker its current counters. */
  async report(): Promise<void> {
    const { recorder } = this.options;
    await recorder.catchUp();
    const first = recorder.announces.length;
    const isReport = ({ event, outcome }: Recorded) => event !== 'stopped' && outcome === 'accepted';
    // A client may have composed an announce well before it sends it.
    const isCurrent = () => sum(recorder.reported) >= sum(this.transferred);
    await this.#ask('reports all its bytes', () => this.#hasSent(first, isReport) && isCurrent());
  }

  /** The same after an outage in which it has tried several times. */
  async reportAfterFailures(): Promise<void> {
    if (this.options.kind.retriesLate) {
      await this.pause();
      await this.settle();
      await this.resume();
    }
    await this.report();
  }

  /** Does what a user would whose client shows an error of the tracker: asks for an announce, whatever the client plans to do. */
  async insist(): Promise<void> {
    await this.#running.controls.announce();
  }

  /** Waits until the client has closed the connection of an announce that got no reply. */
  async giveUp(): Promise<void> {
    const { announces } = this.options.recorder;
    const waiting = announces.filter(({ outcome }) => outcome === 'waiting');
    const hasGivenUp = () => waiting.every(({ outcome }) => outcome === 'lost');
    await this.#running.process.until(`${this.options.id} gives up`, hasGivenUp, PATIENCE_MS);
  }

  /** Makes sure that an announce waits at the frozen tracker. */
  announceInVain(): Promise<void> {
    return this.#ask('has an announce waiting', () => this.#hasSent(0, ({ outcome }) => outcome === 'waiting'));
  }

  /** Waits until no announce waits for its reply. */
  async settle(): Promise<void> {
    const { recorder, id } = this.options;
    await recorder.catchUp();
    await waitFor(`the replies to ${id}`, () => !this.#isWaiting);
  }

  async hasContent(): Promise<boolean> {
    const { folder, content } = this.options;
    return (await readFile(join(folder, 'files', content.name))).equals(content.bytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.partner.leave();
    await this.#running?.process[Symbol.asyncDispose]();
    await this.options.recorder[Symbol.asyncDispose]();
  }

  get #last(): Recorded | undefined {
    return this.options.recorder.announces.at(-1);
  }

  get #isWaiting(): boolean {
    return this.options.recorder.announces.some(({ outcome }) => outcome === 'waiting');
  }

  get #otherHost(): string {
    return CLIENT_HOSTS.find((host) => host[4] !== this.#host)![4];
  }

  /** Asks the client to announce, until the condition holds. */
  async #ask(what: string, condition: () => boolean): Promise<void> {
    const ask = atMostEvery(REPEAT_MS, this.#running.controls.announce);
    await this.#until(what, async () => {
      if (condition()) return true;
      const hasFailedToStart = this.#last?.event === 'started' && this.#last.outcome !== 'accepted';
      if (!this.#isWaiting && !(hasFailedToStart && this.options.kind.retriesSoon)) await ask();
      return false;
    });
  }

  async #sends(what: string, act: () => Promise<void>, isIt = (_: Recorded) => true, isBlocked = () => false) {
    const first = this.options.recorder.announces.length;
    await act();
    await this.#until(`sends ${what}`, () => this.#hasSent(first, isIt) || isBlocked());
  }

  #hasSent(first: number, isIt: (announce: Recorded) => boolean): boolean {
    const sent = this.options.recorder.announces.slice(first).filter(isIt);
    return this.options.content.hashes.every((hash) => sent.some(({ sha1 }) => sha1 === hash));
  }

  async #until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    await this.#running.process.until(`${this.options.id} ${what}`, condition);
  }
}

const isStopped = ({ event }: Recorded) => event === 'stopped';
const sum = ({ uploaded, downloaded }: Counters) => uploaded + downloaded;

function atMostEvery(ms: number, act: () => Promise<void>): () => Promise<void> {
  let nextAt = 0;
  return async () => {
    if (performance.now() < nextAt) return;
    await act();
    nextAt = performance.now() + ms;
  };
}
