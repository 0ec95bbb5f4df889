import type { MemberId } from '../consensus/identity.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { WireReader, WireWriter } from '../transport/wire.ts';
import { KIND_CONTACTS } from './message-kinds.ts';

/** The members tell each other whom they are connected to. So each can tell a dead member from one that only it cannot reach. */
export class MemberContacts {
  readonly #transport: MemberTransport;
  /** What each peer was last told over its present connection. */
  readonly #told = new WeakMap<Peer, string>();
  readonly #heard = new WeakMap<Peer, readonly MemberId[]>();

  constructor(transport: MemberTransport) {
    this.#transport = transport;
  }

  /** The last message may have been lost with the earlier connection. */
  connected(peer: Peer): void {
    this.#told.delete(peer);
  }

  /** Sends this instance's contacts to the peers that do not know them yet. */
  say(contacts: readonly MemberId[]): void {
    const text = contacts.join();
    for (const peer of this.#transport.peers()) {
      if (this.#told.get(peer) === text) continue;
      this.#told.set(peer, text);
      this.#transport.send(peer.incarnation, KIND_CONTACTS, encodeContacts(contacts));
    }
  }

  /** @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array): void {
    this.#heard.set(from, decodeContacts(body));
  }

  /** Returns the contacts of a member that this instance is not connected to. */
  onlyOf(member: MemberId): MemberId[] {
    const peers = this.#transport.peers();
    const own = new Set([this.#transport.self.member, ...peers.map(({ incarnation }) => incarnation.member)]);
    const runs = peers.filter(({ incarnation }) => incarnation.member === member);
    return runs.flatMap((peer) => this.#heard.get(peer) ?? []).filter((id) => !own.has(id));
  }
}

/** Version u8, count u8, then the UUIDs. Later versions may append fields. */
export function encodeContacts(contacts: readonly MemberId[]): Uint8Array {
  const writer = new WireWriter(2 + contacts.length * UUID_BYTES).u8(VERSION).u8(contacts.length);
  for (const id of contacts) writer.uuid(id);
  return writer.written;
}

/** @throws {MalformedError} */
export function decodeContacts(body: Uint8Array): MemberId[] {
  const reader = new WireReader(body.subarray(1));
  return Array.from({ length: reader.u8() }, () => reader.uuid());
}

const VERSION = 1;
const UUID_BYTES = 16;
