import { inspect } from 'node:util';
import type { Random } from '../../../src/runtime/testing/random.ts';
import type { ContentStatus } from '../../../src/sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import type { PeerService } from '../../../src/sharing/items/service/peer-service.ts';
import { DOWNLOADS } from '../peer-process.ts';
import type { Inode } from '../world/inode.ts';
import type { Machine } from '../world/machine.ts';
import { Violation } from '../world/world.ts';
import { EntryCheck } from './entry-check.ts';
import { describe, type Program, type Row } from './program.ts';

type Order = 'pause' | 'resume' | 'remove';
type Act<Result> = (peer: LocalPeer, service: PeerService) => Promise<Result>;

interface Command {
  readonly text: string;
  /** `add` may bring a content. `other` must not change whether a content runs. */
  readonly kind: Order | 'add' | 'other';
  /** What an order is about. See `keyOf`. */
  readonly key?: string;
  hasSucceeded: boolean;
}

/** A file that the user has written to. */
interface Edit {
  readonly path: string;
  readonly inode: Inode;
  readonly note: Buffer;
}

/** Gives commands to one peer without waiting for the earlier ones, and knows what may be expected of them. */
export class User {
  readonly program: Program;
  readonly machine: Machine;
  readonly entries: EntryCheck;
  readonly pending = new Set<Command>();
  /** True once the peer may find files in its way, or miss some, through no fault of its own. */
  hasOwnFiles = false;
  /** True if other machines may add contents at any time. */
  getsOffers = false;
  /** The sha1s that the user has ever paused. */
  readonly paused = new Set<string>();
  /** Why the last failed command has failed. */
  lastError: string | undefined;
  readonly #random: Random;
  /** The last order for each content, or for each path that has versions. */
  readonly #orders = new Map<string, Command>();
  /** The last command that added a content, unless a removal may have come later. */
  #addition: Command | undefined;
  #edits: Edit[] = [];
  #hasRemoved = false;

  constructor(program: Program) {
    this.program = program;
    this.machine = program.machine;
    this.entries = new EntryCheck(program);
    this.#random = program.machine.world.random;
  }

  /** Gives a command that may add a content. @returns undefined if it fails */
  add<Result>(text: string, act: Act<Result>): Promise<Result | undefined> {
    const command: Command = { text, kind: 'add', hasSucceeded: false };
    this.forgetOrders();
    if (!this.#isPending('remove')) this.#addition = command;
    return this.#run(command, act);
  }

  forgetOrders(): void {
    this.#orders.clear();
  }

  /** @param by what the command calls the content */
  async order(kind: Order, content = this.#anyContent(), by: 'sha1' | 'id' = 'sha1'): Promise<void> {
    if (!content) return;
    const { sha1 } = content;
    const deleteFiles = kind === 'remove' && this.#random.chance(0.7);
    const command = {
      text: `${kind} ${content[by].slice(0, 8)}${deleteFiles ? ' with its files' : ''}`,
      kind,
      key: keyOf(content),
      hasSucceeded: false,
    };
    const isAdding = this.#isPending('add') || this.#isWaitingForName;
    const mayBeOvertaken = isAdding || (kind === 'remove' && this.getsOffers);
    // No later command takes back a removal that is under way.
    const isBeingRemoved = this.pending.values().some((each) => each.kind === 'remove' && each.key === command.key);
    if (mayBeOvertaken) this.#orders.delete(keyOf(content));
    else if (!isBeingRemoved) this.#orders.set(keyOf(content), command);
    if (kind === 'pause') this.paused.add(sha1);
    if (kind === 'remove') {
      this.#addition = undefined;
      this.#hasRemoved = true;
      this.hasOwnFiles = true;
    }
    if (deleteFiles) this.program.chunks.unfinishedRemovals++;
    const what = content[by];
    if (kind !== 'remove') await this.#run(command, (peer) => peer[kind](what));
    else await this.entries.removing(content, () => this.#run(command, (peer) => peer.remove(what, { deleteFiles })));
    if (deleteFiles && command.hasSucceeded) this.program.chunks.unfinishedRemovals--;
  }

  async recheck(): Promise<void> {
    const sha1 = this.#anyContent()?.sha1;
    if (sha1) await this.give(`recheck ${sha1.slice(0, 8)}`, (peer) => peer.content(sha1).recheck());
  }

  /** Wants one file, or does not want it. */
  async choose(): Promise<void> {
    const sha1 = this.#anyContent()?.sha1;
    const isWanted = this.#random.chance(0.5);
    if (!sha1) return;
    await this.give(`${isWanted ? 'want' : 'skip'} a file of ${sha1.slice(0, 8)}`, async (peer) => {
      const { path } = this.#random.pick(await peer.files(sha1));
      await peer.choose(sha1, [path], isWanted);
    });
  }

  /** Gives a command that neither adds, pauses nor removes. @returns undefined if it fails */
  give<Result>(text: string, act: Act<Result>): Promise<Result | undefined> {
    return this.#run({ text, kind: 'other', hasSucceeded: false }, act);
  }

  /** Changes a downloaded file. An unfinished one is only touched, as a backup program might do. */
  changeFile(how: 'touch' | 'edit' | 'delete'): void {
    const { disk } = this.machine;
    const skipped = how === 'touch' ? /\/\./ : /\/\.|-part$/;
    const all = [...(disk.find(DOWNLOADS)?.walk(`${DOWNLOADS}/`) ?? [])];
    const files = all.filter(([path, { kind }]) => kind === 'file' && !skipped.test(path));
    if (files.length === 0) return;
    const [path, inode] = this.#random.pick(files);
    this.machine.log(`user: ${how} ${path}`);
    disk.modified(inode);
    if (how === 'touch') return;
    this.hasOwnFiles = true;
    this.program.chunks.userModified.add(path);
    this.#edits = this.#edits.filter((edit) => edit.inode !== inode);
    if (how === 'delete') {
      disk.remove(path);
      return;
    }
    const note = this.#random.bytes(16);
    disk.save(path, Buffer.concat([note, inode.bytes.subarray(note.length)]));
    this.#edits.push({ path, inode, note });
  }

  /** Checks that the last order holds for each content, if the peer has confirmed it. @throws {Violation} */
  checkOrders(): void {
    for (const content of this.program.contents) {
      const order = this.#orders.get(keyOf(content));
      if (!order?.hasSucceeded || obeys(content, order)) continue;
      if (order.kind === 'resume' && this.#hasDeletedAll(content)) continue;
      throw new Violation('last-command', `after "${order.text}", ${this.machine.name} has ${describe(content)}`);
    }
  }

  /** A path may have no content for a moment, so this is for a peer at rest. */
  get lostAddition(): string | undefined {
    const isLost = this.#addition?.hasSucceeded && this.program.contents.length === 0 && !this.#isWaitingForName;
    return isLost ? this.#addition?.text : undefined;
  }

  /** Checks that each edit is still in a visible file. @throws {Violation} */
  checkEdits(): void {
    const { disk, name } = this.machine;
    for (const { path, note } of this.#edits) {
      const isKept = disk.root.walk().some(([at, { bytes }]) => !at.includes('/.') && bytes.includes(note));
      if (!isKept) throw new Violation('lost-edit', `${name} has lost the edit of ${path}`);
    }
  }

  /**
   * The path of an edited file that a follower has renamed without saying so. Only an undisturbed run must remember.
   */
  get unreportedEdit(): string | undefined {
    const { starts, hadDiskError, contents } = this.program;
    const following = contents.find((content) => content.following?.state === 'current')?.following;
    if (!following || starts > 1 || hadDiskError || this.#hasRemoved) return undefined;
    const { disk } = this.machine;
    const known = following.kept.map(({ keptAs }) => disk.find(keptAs));
    return this.#edits.find(({ path, inode }) => disk.find(path) !== inode && !known.includes(inode))?.path;
  }

  /** Returns whether the status lists deleted files, and none of the wanted ones is on the disk. */
  #hasDeletedAll({ sha1, folder, taken }: ContentStatus): boolean {
    if (!taken) return false;
    const { files } = this.program.peek((peer) => peer.content(sha1).files())!;
    return !files.some(({ path, isWanted }) => isWanted && this.machine.disk.find(`${folder}/${path}`));
  }

  get #isWaitingForName(): boolean {
    return this.program.peek((peer) => peer.awaited.all.length > 0) ?? false;
  }

  #isPending(kind: Command['kind']): boolean {
    return this.pending.values().some((command) => command.kind === kind);
  }

  #anyContent(): Row | undefined {
    return this.#random.pick(this.program.contents);
  }

  async #run<Result>(command: Command, act: Act<Result>): Promise<Result | undefined> {
    const { machine } = this;
    machine.log(`user: ${command.text}`);
    this.pending.add(command);
    try {
      const result = await this.program.call(act);
      command.hasSucceeded = true;
      machine.log(`done: ${command.text}`);
      return result;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      this.lastError = `${code}: ${message}`;
      machine.log(`failed: ${command.text}: ${this.lastError}`);
      if (code === undefined || error instanceof TypeError) {
        throw new Violation('crash', `"${command.text}" on ${machine.name} throws ${inspect(error)}`);
      }
      return undefined;
    } finally {
      this.pending.delete(command);
      this.entries.check();
    }
  }
}

function keyOf({ following, sha1 }: ContentStatus): string {
  return following?.id ?? sha1;
}

function obeys({ state, reason, sha1, following }: ContentStatus, { kind }: Command): boolean {
  // The user may have a paused content checked.
  if (kind === 'pause') return state === 'paused' || state === 'checking';
  // An unfinished version that an update replaces must not be written any more.
  const isReplaced = following !== undefined && following.sha1 !== sha1;
  return kind === 'resume' && (state !== 'paused' || reason !== null || isReplaced);
}
