import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ClusterStatus } from '../../../../cluster/replicated-log.ts';
import { newCounters } from '../../../base/counters.ts';
import { parseClientMessage } from '../client-messages.ts';
import { type Browser, Switchboard } from '../switchboard.ts';
import { Allowance } from '../websocket-limits.ts';

/** A message in either direction. */
export type Json = Readonly<Record<string, unknown>>;

/** Returns an info-hash or an ID with the bytes that JSON and UTF-8 treat specially. */
export function idOf(name: string): string {
  return `\x00\xff\x80"\\\n${name}`.padEnd(20, '.');
}

export const FILM = idOf('film');

/** Returns the announce of a leecher of FILM with this many offers, unless `fields` say otherwise. */
export function announceOf(name: string, offers = 0, fields: Json = {}): Json {
  return {
    action: 'announce',
    info_hash: FILM,
    peer_id: idOf(name),
    left: 1,
    offers: Array.from({ length: offers }, (_, i) => ({
      offer_id: idOf(`offer ${i}`),
      offer: { type: 'offer', sdp: `v=0\r\ns=${name} é ${i}\r\n` },
    })),
    ...fields,
  };
}

/** Returns the answer of a peer to an offer that it has received. */
export function answerOf(name: string, { info_hash, peer_id, offer_id }: Json): Json {
  const answer = { type: 'answer', sdp: `v=0\r\ns=${name}\r\n` };
  return { action: 'announce', info_hash, peer_id: idOf(name), to_peer_id: peer_id, offer_id, answer };
}

export class TestBrowser implements Browser {
  readonly allowance: Allowance;
  readonly peers: Browser['peers'] = new Map();
  readonly replies: Json[] = [];
  readonly relayed: Json[] = [];
  readonly #switchboard: Switchboard;

  constructor(switchboard: Switchboard, allowance = new Allowance(1)) {
    this.#switchboard = switchboard;
    this.allowance = allowance;
  }

  /** @returns the latest reply */
  send(message: Json, isServed = true): Json {
    this.#switchboard.receive(this, parseClientMessage(JSON.stringify(message)), () => isServed);
    return this.replies[this.replies.length - 1];
  }

  reply(message: string): void {
    this.replies.push(JSON.parse(message));
  }

  relay(message: string): boolean {
    this.relayed.push(JSON.parse(message));
    return true;
  }
}

/** The switchboards of several instances, which are named by their index. */
export class TestSwitchboards {
  readonly boards: Switchboard[];
  /** The receivers of all messages so far. */
  readonly receivers: number[] = [];
  isLosing = false;

  constructor(count: number) {
    this.boards = Array.from({ length: count }, (_, at) => this.#newBoard(at));
  }

  restart(at: number): void {
    this.boards[at].close();
    this.boards[at] = this.#newBoard(at);
  }

  /** Tells all instances the state of the members, and delivers their messages. */
  async follow({ dead = -1 } = {}): Promise<void> {
    const members = this.boards.map((_, at) => ({
      id: String(at),
      alive: at !== dead,
    }));
    for (const [at, board] of this.boards.entries()) {
      if (at !== dead) board.follow({ self: String(at), members } as unknown as ClusterStatus);
    }
    await this.deliver();
  }

  /** Delivers the messages and those that they cause. */
  async deliver(): Promise<void> {
    for (let sent = -1; sent !== this.receivers.length; await nextTurn()) sent = this.receivers.length;
  }

  #newBoard(at: number): Switchboard {
    return new Switchboard((to, message) => {
      this.receivers.push(Number(to));
      if (!this.isLosing) queueMicrotask(() => this.boards[Number(to)].hear(String(at), message));
    }, newCounters());
  }
}
