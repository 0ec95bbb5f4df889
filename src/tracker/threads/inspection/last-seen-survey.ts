import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import type { MemberId, ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { MalformedError, WireReader, WireWriter } from '../../../cluster/transport/wire.ts';
import { ADDRESS_BYTES_4, ADDRESS_BYTES_6 } from '../../base/log/operations.ts';
import { KIND_LAST_SEEN_ANSWER, KIND_LAST_SEEN_QUESTION } from '../../base/messages/forward-messages.ts';
import { MANY_PEERS } from '../../base/sizes.ts';
import type { TrackerState } from '../../state/tracker-state.ts';

/** How long a question waits for the other members. */
export const SURVEY_MS = 250;

type Members = Pick<ReplicatedLog, 'status' | 'send' | 'onMessage'>;

interface Question {
  readonly awaited: Set<MemberId>;
  readonly times: number[];
  readonly done: () => void;
}

/**
 * Finds out when peers were last seen, for the API. The tables of a large tracker lack most renewals, and the memory of an instance lacks
 * those from before its start. So the latest time of all members counts.
 *
 * A question is its kind, an ID (u32), the info hash, and each compact address after its length (u8). An answer is its kind, the ID,
 * and a time (u32) for each address.
 */
export class LastSeenSurvey {
  readonly #log: Members;
  readonly #state: TrackerState;
  readonly #questions = new Map<number, Question>();
  #nextId = 0;

  constructor(log: Members, state: TrackerState) {
    this.#log = log;
    this.#state = state;
    log.onMessage((from, message) => {
      try {
        if (message[0] === KIND_LAST_SEEN_QUESTION) this.#answer(from, new WireReader(message.subarray(1)));
        else if (message[0] === KIND_LAST_SEEN_ANSWER) this.#take(from, new WireReader(message.subarray(1)));
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
      }
    });
  }

  /** Returns seconds of cluster time for each compact address; 0 if no member has that peer. */
  async ask(infoHash: Uint8Array, addresses: readonly Uint8Array[]): Promise<number[]> {
    const times = this.#ownTimes(infoHash, addresses);
    const { members, self } = this.#log.status;
    const awaited = new Set(members.filter(({ id, alive }) => alive && id !== self).map(({ id }) => id));
    if (awaited.size === 0 || !this.#state.renewsInMemory || this.#state.table.peers <= MANY_PEERS) return times;
    const id = this.#nextId++ >>> 0;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, SURVEY_MS);
    this.#questions.set(id, { awaited, times, done: resolve });
    for (const member of awaited) this.#log.send(member, encodeQuestion(id, infoHash, addresses));
    await promise;
    clearTimeout(timer);
    this.#questions.delete(id);
    return times;
  }

  #answer(to: MemberId, question: WireReader): void {
    const id = question.u32();
    const infoHash = question.bytes(INFO_HASH_BYTES);
    const addresses: Uint8Array[] = [];
    while (question.rest > 0) addresses.push(readAddress(question));
    const answer = new WireWriter(HEAD_BYTES + 4 * addresses.length).u8(KIND_LAST_SEEN_ANSWER).u32(id);
    for (const time of this.#ownTimes(infoHash, addresses)) answer.u32(time);
    this.#log.send(to, answer.written);
  }

  #take(from: MemberId, answer: WireReader): void {
    const question = this.#questions.get(answer.u32());
    if (!question?.awaited.delete(from)) return;
    const { times, awaited, done } = question;
    // The clock of the other member may be a little ahead.
    const now = Math.floor(this.#state.clock.now() / 1000);
    for (const [at, time] of times.entries()) times[at] = Math.max(time, Math.min(answer.u32(), now));
    if (awaited.size === 0) done();
  }

  #ownTimes(infoHash: Uint8Array, addresses: readonly Uint8Array[]): number[] {
    const { table } = this.#state;
    const swarm = table.swarms.find(new Int32Array(Uint8Array.from(infoHash).buffer), 0);
    return addresses.map((address) => {
      const store = address.length === ADDRESS_BYTES_4 ? table.peers4 : table.peers6;
      const slot = swarm < 0 ? -1 : store.find(swarm, new Uint16Array(Uint8Array.from(address).buffer), 0);
      return slot < 0 ? 0 : store.seenOf(swarm, slot);
    });
  }
}

const HEAD_BYTES = 5;

function encodeQuestion(id: number, infoHash: Uint8Array, addresses: readonly Uint8Array[]): Uint8Array {
  const question = new WireWriter(HEAD_BYTES + INFO_HASH_BYTES + addresses.length * (1 + ADDRESS_BYTES_6));
  question.u8(KIND_LAST_SEEN_QUESTION).u32(id).bytes(infoHash);
  for (const address of addresses) question.u8(address.length).bytes(address);
  return question.written;
}

function readAddress(question: WireReader): Uint8Array {
  const length = question.u8();
  if (length !== ADDRESS_BYTES_4 && length !== ADDRESS_BYTES_6) throw new MalformedError('no compact address');
  return question.bytes(length);
}
