import { Emitter } from '../../../src/runtime/emitter.ts';
import type { ContentStatus } from '../../../src/sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import type { PeerService } from '../../../src/sharing/items/service/peer-service.ts';
import { confirmEveryCode } from '../../../src/sharing/items/testing/confirm-codes.ts';
import { openPeerIn, type PeerSettings } from '../peer-process.ts';
import type { Access } from '../world/disk.ts';
import type { Machine } from '../world/machine.ts';
import { Process } from '../world/process.ts';
import { Violation } from '../world/world.ts';
import { ChunkCheck } from './chunk-check.ts';

const CLOSE_LIMIT_MS = 60_000;
/** After `close`, a uTP connection may still repeat its last packet. */
const LINGER_MS = 12_000;

/** A line of a peer's list. */
export type Row = ContentStatus;

type State =
  | { readonly name: 'down' }
  | { readonly name: 'starting' | 'stopping'; readonly process: Process }
  | { readonly name: 'running'; readonly process: Process; readonly peer: LocalPeer; readonly service: PeerService };

/**
 * The peer of one machine, through all its runs. It checks the rows after each commit, and what each run leaves
 * behind.
 */
export class Program {
  readonly machine: Machine;
  readonly chunks: ChunkCheck;
  /** Emits each line of the peer's log, and each `Access` to its disk. Races are near these moments. */
  readonly activity = new Emitter<string>();
  /** Emits after a start, and after each moment in which the peer has reported news about its list. */
  readonly listChanged = new Emitter();
  /** Returns the code of an error if an access must fail. */
  diskFault: ((access: Access) => string | undefined) | undefined;
  hadDiskError = false;
  starts = 0;
  /** Counts its starts, the changes of state of its contents, and the manifests that arrive, which no row shows. */
  changes = 0;
  /** These hold from the next start on. */
  labels: readonly string[];
  settings: PeerSettings;
  open = openPeerIn;
  #state: State = { name: 'down' };
  #hasCommitted = false;
  #hasNews = false;

  constructor(machine: Machine, settings: PeerSettings, labels: readonly string[] = []) {
    this.labels = labels;
    this.machine = machine;
    this.chunks = new ChunkCheck(machine);
    this.settings = settings;
    machine.disk.beforeAccess = (access, path) => this.#beforeAccess(access, path);
  }

  get state(): State['name'] {
    return this.#state.name;
  }

  /** Empty unless it runs. */
  get contents(): Row[] {
    return this.peek((peer) => peer.contents) ?? [];
  }

  /** Describes the timers, sockets and files that it has now. */
  get handles(): string[] {
    return this.#state.name === 'down' ? [] : Array.from(this.#state.process.handles, ({ what }) => what);
  }

  peek<Result>(read: (peer: LocalPeer, service: PeerService) => Result): Result | undefined {
    const state = this.#state;
    return state.name === 'running' ? state.process.peek(() => read(state.peer, state.service)) : undefined;
  }

  /** @throws what the command throws; ESRCH if the peer does not run, or is killed */
  async call<Result>(command: (peer: LocalPeer, service: PeerService) => Promise<Result>): Promise<Result> {
    const state = this.#state;
    if (state.name !== 'running') throw Object.assign(new Error('the peer does not run'), { code: 'ESRCH' });
    return await state.process.call(() => command(state.peer, state.service));
  }

  /** Resolves after this many events of the peer, or when it does not run. */
  async afterEvents(count: number): Promise<void> {
    if (this.#state.name !== 'running') return;
    const { process } = this.#state;
    let left = count;
    await process.call(() => process.until(() => left-- === 0)).catch(() => {});
  }

  /** Does nothing unless it is down. A fault may leave it so. */
  async start(): Promise<void> {
    if (this.state !== 'down') return;
    const { machine } = this;
    const process = new Process(machine);
    this.#state = { name: 'starting', process };
    this.changes++;
    this.starts++;
    machine.log('starts');
    process.settled.on(() => this.#afterEvent());
    process.logged.on((line) => {
      if (/manifest \w+ has arrived/.test(line)) this.changes++;
      this.activity.emit(line);
    });
    try {
      const peer = await this.open(process, this.settings);
      const service = await process.call(() =>
        peer.serve({ uploadFolder: '/uploads', machine: { name: machine.hostName, labels: this.labels } }),
      );
      process.requireAlive();
      // Older releases ask nobody.
      if (this.open === openPeerIn) confirmEveryCode(peer);
      peer.on((event) => {
        this.#hasNews = true;
        if (event.type !== 'state' || !process.isAlive) return;
        machine.log(`shows ${describe(event.content)}`);
        this.changes++;
      });
      this.#state = { name: 'running', process, peer, service };
      this.#hasNews = true;
    } catch (error) {
      if (!process.isAlive) return;
      if (!this.hadDiskError) process.crashed(error);
      this.kill(`cannot start: ${error}`);
    }
  }

  /** Closes the peer, if it runs. @throws {Violation} if that hangs, or leaves something running */
  async stop(): Promise<void> {
    if (this.#state.name !== 'running') return;
    const { process, peer } = this.#state;
    const { world, name } = this.machine;
    this.#state = { name: 'stopping', process };
    this.machine.log('closes');
    let isClosed = false;
    void process
      .call(() => peer.close())
      .catch((error) => this.#explains(error) || process.crashed(error))
      .then(() => (isClosed = true));
    if (!(await world.until(() => isClosed, CLOSE_LIMIT_MS))) throw new Violation('hang', `${name} never closes`);
    const isLingering = () => process.handles.values().some(({ what }) => what.includes('UDP'));
    // The answers of threads may still be on their way.
    do await world.sleep(4 * this.machine.slowestWorkMs);
    while (world.now < this.machine.frozenUntilMs + 4 * this.machine.slowestWorkMs);
    if (this.settings.transport !== 'tcp') await world.until(() => !isLingering(), LINGER_MS);
    if (!process.isAlive) return;
    const left = [...process.handles].flatMap(({ what, isIdle }) => (isIdle ? [] : what)).join(', ');
    if (left) throw new Violation('left-running', `${name} has closed, but has left ${left}`);
    this.kill('has closed');
  }

  kill(why: string): void {
    if (this.#state.name === 'down') return;
    const { process } = this.#state;
    this.machine.log(why);
    this.#state = { name: 'down' };
    this.#hasCommitted = true;
    process.kill();
  }

  /** Closing reports it if the last pieces could not be recorded. */
  #explains({ code }: NodeJS.ErrnoException): boolean {
    return this.hadDiskError || (code === 'CHUNKS_LOST' && this.chunks.userModified.size > 0);
  }

  #beforeAccess(access: Access, path: string): string | undefined {
    if (access === 'commit') this.#hasCommitted = true;
    this.activity.emit(access);
    const code = this.diskFault?.(access);
    if (!code) return undefined;
    this.hadDiskError = true;
    this.machine.log(`gets ${code} for a ${access} of ${path}`);
    return code;
  }

  #afterEvent(): void {
    if (this.#hasNews) this.listChanged.emit();
    this.#hasNews = false;
    if (this.#hasCommitted) this.chunks.check();
    this.#hasCommitted = false;
  }
}

export function describe({ sha1, state, bytesDone, size, reason, stall, following }: ContentStatus): string {
  const parts = [`${sha1.slice(0, 8)} ${state}`, `${bytesDone} of ${size} bytes`, reason, stall?.code];
  if (following) parts.push(`${following.role} ${following.state} at ${following.version}`, following.problem?.message);
  return parts.filter(Boolean).join(', ');
}
