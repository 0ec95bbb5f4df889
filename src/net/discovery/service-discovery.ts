import dns, { type Answer, type Question } from 'dns-packet';
import { Scope } from '../../runtime/scope.ts';
import { isSameName, MDNS_GROUP, readDnsMessage } from './dns-message.ts';
import { localInterfaces } from './local-interfaces.ts';
import { MdnsMember } from './mdns-member.ts';
import { type MdnsTrouble, troubleOf } from './mdns-trouble.ts';
import { SYSTEM_MULTICAST } from './multicast-network.ts';

// Announces and finds services in the local network by multicast DNS (RFC 6762, RFC 6763). Its group is link-local, so
// even switches that drop other multicast forward it. A query from port 5353 is answered to the group, any other to its
// sender (section 6.7).

/** Seconds for which others may cache an answer (section 10), and one that was sent by unicast (section 6.7). */
const TTL_SECONDS = 120;
const UNICAST_TTL_SECONDS = 10;
/** A record is sent to the group at most once in this time (section 6). */
export const REPEAT_MS = 1_000;

export interface Service {
  /** For example `_http._tcp`. */
  readonly type: string;
  /** The name of this instance of the service, for people. */
  readonly name: string;
  readonly port: number;
  /** `key=value` for programs. */
  readonly text: readonly string[];
}

export interface FoundService extends Service {
  /**
   * The address in its records. The reply may come from another: a link-local IPv6 address, or a router that reflects
   * multicast DNS.
   */
  readonly address?: string;
}

/** Returns a query for all services of a type. */
export function encodeServiceQuery(type: string): Uint8Array {
  return dns.encode({ type: 'query', questions: [{ type: 'PTR', name: `${type}.local` }] });
}

/** Returns the records of a reply. Any other datagram has none. */
export function recordsOf(datagram: Uint8Array): Answer[] {
  const message = readDnsMessage(datagram);
  return message?.type === 'response' ? [...(message.answers ?? []), ...(message.additionals ?? [])] : [];
}

/** Returns the services of a type that these records describe. */
export function servicesIn(records: readonly Answer[], type: string): FoundService[] {
  const suffix = `.${type}.local`;
  return records.flatMap((record) => {
    if (record.type !== 'SRV' || !record.name.endsWith(suffix) || record.data.port === 0) return [];
    const texts = records.find((each) => each.type === 'TXT' && each.name === record.name);
    const text = texts?.type === 'TXT' ? [texts.data].flat().map(String) : [];
    const { port, target } = record.data;
    const [address] = records.flatMap((each) =>
      (each.type === 'A' || each.type === 'AAAA') && isSameName(each.name, target) ? each.data : [],
    );
    return [{ type, name: record.name.slice(0, -suffix.length), port, text, ...(address && { address }) }];
  });
}

/**
 * Announces a service on the interfaces with these addresses, and answers queries for it. Interfaces without multicast
 * are left out.
 * @param onTrouble is told if the port cannot be used
 */
export async function advertise(
  service: Service,
  hosts: readonly string[],
  onTrouble?: (trouble: MdnsTrouble) => void,
): Promise<{ close(): void }> {
  const scope = Scope.root();
  const opened = hosts.map(async (host) => {
    const responder = new ServiceResponder(service, host);
    const [link] = localInterfaces({ host });
    const socket: MdnsMember = await MdnsMember.open({
      scope,
      network: SYSTEM_MULTICAST,
      on: { address: host, reaches: (other) => link?.reaches(other) ?? false },
      onDatagram: (datagram, from, port) => {
        const isUnicast = port !== MDNS_GROUP.port;
        const answer = responder.answer(datagram, isUnicast, scope.clock.now());
        if (answer) socket.send(answer, isUnicast ? { host: from, port } : undefined);
      },
    });
    // Section 8.3. Those who have waited long for the service ask for it only rarely.
    socket.send(new ServiceResponder(service, host).answer(encodeServiceQuery(service.type), false, 0)!);
    return socket;
  });
  const results = await Promise.allSettled(opened);
  const sockets = results.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
  const [trouble] = results.flatMap((each) => (each.status === 'rejected' && troubleOf(each.reason)) || []);
  if (trouble) onTrouble?.(trouble);
  return {
    close() {
      void scope.close();
      for (const socket of sockets) socket.close();
    },
  };
}

type OwnRecord = Exclude<Answer, { type: 'OPT' }>;

/** Answers queries for one service at one address. */
export class ServiceResponder {
  /** Each record, and those that whoever asks for it needs next (RFC 6763, section 12). */
  readonly #records: ReadonlyMap<OwnRecord, readonly OwnRecord[]>;
  readonly #sentMs = new Map<OwnRecord, number>();

  constructor({ type, name, port, text }: Service, host: string) {
    const service = `${type}.local`;
    // A dot would begin another label.
    const instance = `${shortened(name.replaceAll('.', '-'), LONGEST_LABEL) || '-'}.${service}`;
    // We do not probe whether a host name is free, so use one that nobody else has.
    const target = `swarmkeeper-${host.replaceAll(/[.:]/g, '-')}.local`;
    const a: OwnRecord = { name: target, type: host.includes(':') ? 'AAAA' : 'A', data: host };
    const nsec: OwnRecord = { name: target, type: 'NSEC', data: { nextDomain: target, rrtypes: [a.type] } };
    const srv: OwnRecord = { name: instance, type: 'SRV', data: { port, target } };
    const data = (text.length > 0 ? text : ['']).map((each) => Buffer.from(shortened(each, LONGEST_TEXT)));
    const txt: OwnRecord = { name: instance, type: 'TXT', data };
    this.#records = new Map<OwnRecord, readonly OwnRecord[]>([
      [{ name: ALL_TYPES, type: 'PTR', data: service }, []],
      [{ name: service, type: 'PTR', data: instance }, [srv, txt, a]],
      [srv, [a]],
      [txt, []],
      [a, []],
      [nsec, []],
    ]);
  }

  /**
   * Returns the reply to a query for our records; undefined for any other datagram.
   * @param isUnicast true if the reply goes to a plain DNS client, which needs its ID and questions back
   */
  answer(datagram: Uint8Array, isUnicast: boolean, nowMs: number): Uint8Array | undefined {
    const query = readDnsMessage(datagram);
    if (query?.type !== 'query' || ((query.flags ?? 0) & OPCODE_AND_RCODE) !== 0) return undefined;
    const { id, questions = [], answers: known = [] } = query;
    const isDue = (record: OwnRecord) => isUnicast || nowMs - (this.#sentMs.get(record) ?? -REPEAT_MS) >= REPEAT_MS;
    const answers = [...this.#records.keys()].filter(
      (record) => questions.some((each) => asksFor(each, record)) && !isKnown(record, known) && isDue(record),
    );
    if (answers.length === 0) return undefined;
    if (!isUnicast) for (const record of answers) this.#sentMs.set(record, nowMs);
    const next = new Set(answers.flatMap((record) => this.#records.get(record) ?? []));
    const ttl = isUnicast ? UNICAST_TTL_SECONDS : TTL_SECONDS;
    // At most one for each answer, or a short query could cause a long reply.
    const repeated = answers.map((record) => questions.find((each) => asksFor(each, record)) as Question);
    return dns.encode({
      type: 'response',
      flags: dns.AUTHORITATIVE_ANSWER,
      id: isUnicast ? id : 0,
      questions: isUnicast ? [...new Set(repeated)].map(({ name, type }) => ({ name, type })) : [],
      answers: answers.map((record) => ({ ...record, ttl })),
      additionals: [...next].filter((record) => !answers.includes(record)).map((record) => ({ ...record, ttl })),
    });
  }
}

function asksFor({ name, type }: Question, record: OwnRecord): boolean {
  if (!isSameName(name, record.name)) return false;
  // This says that there is no address of the other family, so that the client need not wait for one (section 6.1).
  if (record.type === 'NSEC') return (type === 'A' || type === 'AAAA') && !record.data.rrtypes.includes(type);
  return type === record.type || (type as string) === 'ANY';
}

/** Returns whether the query lists the record as one that it will keep for long enough (section 7.1). */
function isKnown(record: OwnRecord, known: readonly Answer[]): boolean {
  return known.some(
    (each) =>
      each.type === 'PTR' &&
      record.type === 'PTR' &&
      isSameName(each.name, record.name) &&
      isSameName(each.data, record.data) &&
      (each.ttl ?? 0) >= TTL_SECONDS / 2,
  );
}

/** Keeps the whole characters that fit into this number of bytes. */
function shortened(text: string, maxBytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(maxBytes)).read);
}

/** Lists the types of all services (RFC 6763, section 9). */
const ALL_TYPES = '_services._dns-sd._udp.local';
/** Messages with any of these flags must be ignored (sections 18.3 and 18.11). */
const OPCODE_AND_RCODE = 0x780f;
const LONGEST_LABEL = 63;
const LONGEST_TEXT = 255;
