import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';
import { LEVELS } from '../feature-levels.ts';
import { AdmissionError } from '../state/admission-change.ts';
import { MAX_LISTED } from '../state/content-admission.ts';
import {
  ADMISSION_ALLOW,
  BatchWriter,
  MAX_OPERATION_BYTES,
  OP_ADMISSION_ADD,
  OP_ADMISSION_REMOVE,
} from '../state/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { encodeChange } from './private-operations.ts';
import type { PrivateState } from './private-state.ts';
import { newFeedId } from './private-tables.ts';
import { MAX_USERS, NEW_USER, type Patch, type PrivateChange, type User } from './records.ts';

/** A change was refused as a whole. */
export class PrivateChangeError extends Error {
  override readonly name = 'PrivateChangeError';
  readonly code: 'NOT_MASTER' | 'OLD_MEMBERS' | 'PASSKEY_TAKEN' | 'TOO_MANY_USERS' | 'OVERLOADED';
  constructor(code: PrivateChangeError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** Returns why the cluster cannot take any change yet, or undefined if it can. */
export function levelProblem({ status: { featureLevel, master, members } }: ReplicatedLog): Error | undefined {
  if (featureLevel >= LEVELS.privateTracker) return undefined;
  // An instance learns the level from the master, which raises it a moment after the last member is upgraded.
  if (master === undefined) return new NotMasterError(undefined);
  if (members.every(({ supportedLevel = 0 }) => supportedLevel >= LEVELS.privateTracker)) {
    return new PrivateChangeError('NOT_MASTER', 'the cluster is about to raise its feature level; try again');
  }
  return new PrivateChangeError(
    'OLD_MEMBERS',
    `a private tracker needs feature level ${LEVELS.privateTracker}, and the cluster has level ${featureLevel}; ` +
      'upgrade every member to release 0.3.0 or later, or remove those that are dead',
  );
}

const MAX_WAITING = 64;
const ADMISSION_OPERATION_BYTES = 22;

/** Writes changes to the log on the master. It takes one at a time, so that each is checked against the result of all earlier ones. */
export class PrivateChanges {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(log: ReplicatedLog, state: TrackerState) {
    this.#log = log;
    this.#state = state;
  }

  /**
   * Resolves with the log index of the change once it is durable and applied.
   * @throws {PrivateChangeError}; {@link AdmissionError}; the errors of `ReplicatedLog.propose`
   */
  async make(change: PrivateChange): Promise<bigint> {
    if (this.#waiting === MAX_WAITING) {
      throw new PrivateChangeError('OVERLOADED', 'too many changes are waiting; send fewer at a time');
    }
    this.#waiting++;
    const made = this.#last.then(() => this.#log.propose(this.#batchOf(change))).finally(() => this.#waiting--);
    this.#last = made.catch(() => {});
    return made;
  }

  #batchOf(change: PrivateChange): Uint8Array {
    // Without the lease, the state may lack changes.
    if (!this.#log.mayAnswer()) throw new NotMasterError(this.#log.status.master);
    const problem = levelProblem(this.#log);
    if (problem) throw problem;
    const { users, admission, clock } = this.#state;
    const { removeUsers = [], contents = [], removeContents = [] } = change;
    if (contents.length > 0 && admission.allow.size + contents.length > MAX_LISTED) {
      throw new AdmissionError(`the allow-list holds at most ${MAX_LISTED} info-hashes; remove some first`);
    }
    const operation = encodeChange({
      site: patched(users.site, change.site ?? {}),
      removeUsers,
      users: changedUsers(users, change),
      contents: [...removeContents.map((sha1) => ({ sha1, uploadFactor: 1, downloadFactor: 1 })), ...contents],
      feedId: newFeedId(),
    });
    const listed = (contents.length + removeContents.length) * ADMISSION_OPERATION_BYTES;
    const writer = new BatchWriter(MAX_OPERATION_BYTES + operation.length + listed);
    writer.encoded(operation, operation.length);
    for (const sha1 of removeContents) writer.admission(OP_ADMISSION_REMOVE, ADMISSION_ALLOW, parseInfoHash(sha1));
    for (const { sha1 } of contents) writer.admission(OP_ADMISSION_ADD, ADMISSION_ALLOW, parseInfoHash(sha1));
    return writer.take(clock.now());
  }
}

/** Returns the users as they are after the change. @throws {PrivateChangeError} */
function changedUsers(state: PrivateState, { users = [], removeUsers }: PrivateChange): User[] {
  const removed = new Set(removeUsers);
  const changed = new Map<string, User>();
  for (const patch of users) {
    const { id } = patch;
    const before = changed.get(id) ?? (removed.has(id) ? undefined : state.user(id));
    changed.set(id, patched(before ?? { id, ...NEW_USER }, patch));
  }
  const added = [...changed.keys()].filter((id) => state.user(id) === undefined).length;
  if (state.size + added > MAX_USERS) {
    throw new PrivateChangeError('TOO_MANY_USERS', `a cluster has at most ${MAX_USERS} users; remove some first`);
  }
  const owners = new Map<string, string>();
  for (const { id, keyHash } of changed.values()) {
    if (keyHash === null) continue;
    const former = state.ownerOf(keyHash)?.id;
    const keepsIt = former !== undefined && !changed.has(former) && !removed.has(former);
    const owner = keepsIt ? former : owners.get(keyHash);
    if (owner !== undefined) {
      throw new PrivateChangeError('PASSKEY_TAKEN', `${id} would have the same passkey as ${owner}; choose another`);
    }
    owners.set(keyHash, id);
  }
  return [...changed.values()];
}

function patched<Fields extends object>(before: Fields, patch: Patch<Fields>): Fields {
  const after = { ...before };
  for (const name of Object.keys(before) as (keyof Fields)[]) {
    const value = patch[name];
    if (value !== undefined) after[name] = value as Fields[keyof Fields];
  }
  return after;
}
