// The data of a question for machines, and of its answer: a port in two bytes, one byte of flags, and IDs of the roster.
// A notice of any protocol must be readable, so only the port is required.

import { MAX_NOTICE_BYTES, SENDER_BYTES } from '../../../net/discovery/mdns-notice.ts';

export const TOPIC = 'machines';
const FLAGS_AT = 2;
const MISSED_AT = 3;
const PREFERS_KNOCK = 1;
const MAX_MISSED = Math.floor((MAX_NOTICE_BYTES - MISSED_AT) / SENDER_BYTES);

export interface MachineNotice {
  /** Of the mailbox. In an answer, 0 says that this peer receives no offers. */
  readonly port: number;
  /** True if the seeker asks again soon, so that a machine can try a knock before it answers to the whole group. */
  readonly prefersKnock?: boolean;
  /** The members of the roster that the seeker waits for. */
  readonly missed?: readonly string[];
}

export function encodeMachineNotice({ port, prefersKnock, missed = [] }: MachineNotice): Uint8Array {
  const head = Uint8Array.of(port >> 8, port & 0xff, prefersKnock ? PREFERS_KNOCK : 0);
  return Buffer.concat([head, Buffer.from(missed.slice(0, MAX_MISSED).join(''), 'hex')]);
}

/** Returns undefined if there is no port. */
export function parseMachineNotice(data: Uint8Array): Required<MachineNotice> | undefined {
  if (data.length < FLAGS_AT) return undefined;
  const bytes = Buffer.from(data);
  const missed: string[] = [];
  for (let at = MISSED_AT; at + SENDER_BYTES <= bytes.length && missed.length < MAX_MISSED; at += SENDER_BYTES) {
    missed.push(bytes.toString('hex', at, at + SENDER_BYTES));
  }
  const flags = bytes.at(FLAGS_AT) ?? 0;
  return { port: bytes.readUInt16BE(), prefersKnock: (flags & PREFERS_KNOCK) !== 0, missed };
}
