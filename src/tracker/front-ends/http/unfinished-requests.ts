import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { decodeProxyHeader } from '../../../net/proxies/proxy-protocol.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import { mayBeUnfinished } from './http-request-head.ts';

/** Maximum number of connections without a complete request head. Above it, the address with the most loses its oldest one. */
export const MAX_UNFINISHED = boundByDescriptors(4_096, 1 / 4);
/** The same per IPv4 address or IPv6 /64 network. It is high, since all clients of a large network may be behind one router. */
export const MAX_UNFINISHED_PER_SOURCE = Math.ceil(MAX_UNFINISHED / 2);
/** Time allowed from accepting a connection until its request head is complete. */
export const HEAD_MS = 10_000;
/** The same from a reply until the next request, on a connection that stays open. */
export const NEXT_HEAD_MS = 3_000;

/** A client's connection before its request is complete. */
export interface UnservedConnection {
  /** The address at the other end of the connection. */
  readonly host: string;
  /** Returns the data received since the last call, which may be empty; null if the client has closed its side. */
  receive(): Uint8Array | null;
  /** Calls the function whenever there may be data to receive. */
  watch(onReadable: () => void): void;
  /** Stops watching. Can be called twice. */
  unwatch(): void;
  /** Sends the text, if any, and closes the connection. */
  end(reply: string): void;
}

/** What a client has sent so far. */
interface Arrived {
  readonly head: Uint8Array;
  /** If a trusted proxy used the PROXY protocol: the client's address, or that of the proxy if it did not name one. */
  readonly reported: string | undefined;
  /** Whether the data may still begin with such a header. */
  readonly isFirst: boolean;
}

/**
 * @param reported see `Arrived`. The header of the proxy is not part of `head`
 */
type OnRequest<Connection> = (client: Connection, head: Uint8Array, reported: string | undefined) => void;

/**
 * Holds clients that are silent or send their request in small parts, until the request head is complete. Idle clients thus take
 * no place among the connections of the API.
 */
export class UnfinishedRequests<Connection extends UnservedConnection> {
  readonly #proxies: TrustedProxies;
  readonly #onRequest: OnRequest<Connection>;
  readonly #clients = new Map<Connection, { arrived: Arrived; readonly timer: NodeJS.Timeout }>();
  readonly #silent = new SilentConnections<Connection>(
    { total: MAX_UNFINISHED, perSource: MAX_UNFINISHED_PER_SOURCE },
    (client) => this.#end(client, ''),
  );
  #isClosed = false;

  /** @param onRequest called with a client and all its data once the head is complete, or cannot become one */
  constructor(proxies: TrustedProxies, onRequest: OnRequest<Connection>) {
    this.#proxies = proxies;
    this.#onRequest = onRequest;
  }

  get size(): number {
    return this.#clients.size;
  }

  /**
   * Passes the client on immediately if its request head is complete, and otherwise holds it.
   * @param head the data already received; copied if it is needed later
   */
  take(client: Connection, head: Uint8Array): void {
    const arrived = this.#read(client, { head, reported: undefined, isFirst: true });
    this.#await(client, arrived, HEAD_MS, TIMED_OUT);
  }

  /** Does the same for a client that has had a reply, and may send another request. @param reported as with its last request */
  takeAgain(client: Connection, head: Uint8Array, reported: string | undefined): void {
    if (this.#isClosed) client.end('');
    else this.#await(client, { head, reported, isFirst: false }, NEXT_HEAD_MS, '');
  }

  /** Closes all held connections. Can be called twice. */
  close(): void {
    this.#isClosed = true;
    for (const client of [...this.#clients.keys()]) this.#end(client, '');
  }

  #await(client: Connection, arrived: Arrived, timeoutMs: number, timeoutReply: string): void {
    if (!isUnfinished(arrived)) {
      this.#onRequest(client, arrived.head, arrived.reported);
      return;
    }
    this.#silent.enter(client, client.host);
    const timer = setTimeout(() => this.#end(client, timeoutReply), timeoutMs);
    this.#clients.set(client, { arrived: { ...arrived, head: Uint8Array.from(arrived.head) }, timer });
    client.watch(() => this.#receive(client));
  }

  #receive(client: Connection): void {
    const held = this.#clients.get(client);
    if (held === undefined) return;
    const bytes = client.receive();
    if (bytes === null) {
      this.#end(client, '');
      return;
    }
    if (bytes.length === 0) return;
    const head = Buffer.concat([held.arrived.head, bytes]);
    held.arrived = this.#read(client, { ...held.arrived, head });
    if (isUnfinished(held.arrived)) return;
    this.#release(client);
    this.#onRequest(client, held.arrived.head, held.arrived.reported);
  }

  /** Removes the header of the PROXY protocol, once it is complete. */
  #read(client: Connection, arrived: Arrived): Arrived {
    if (!arrived.isFirst) return arrived;
    const header = decodeProxyHeader(arrived.head);
    if (header === 'unfinished') return arrived;
    if (header === undefined) return { ...arrived, isFirst: arrived.head.length === 0 };
    if (this.#proxies.trusts(client.host)) {
      // A proxy that does not know the client still must not count as a program on this machine.
      return { head: arrived.head.subarray(header.bytes), reported: header.client ?? client.host, isFirst: false };
    }
    this.#proxies.warnOfStranger(client.host);
    return { ...arrived, isFirst: false };
  }

  #end(client: Connection, reply: string): void {
    this.#release(client);
    client.end(reply);
  }

  #release(client: Connection): void {
    clearTimeout(this.#clients.get(client)?.timer);
    this.#clients.delete(client);
    this.#silent.leave(client);
    client.unwatch();
  }
}

function isUnfinished({ head, isFirst }: Arrived): boolean {
  return mayBeUnfinished(head) || (isFirst && decodeProxyHeader(head) === 'unfinished');
}

const TIMED_OUT = 'HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n';
