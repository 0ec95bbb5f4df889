import { randomBytes } from 'node:crypto';
import { type BencodeDictionary, decodeDictionary } from '../../src/bittorrent/bencode.ts';
import { type PeerAddress, readCompactPeers } from '../../src/bittorrent/compact-peers.ts';
import { percentEncode } from '../../src/bittorrent/percent-encoding.ts';
import type { AddressFamily } from '../../src/net/address.ts';
import { exchange, type HttpReply, type RawConnectionOptions } from './raw-connection.ts';

/** Fields of the query. Bytes get percent-encoded, but text must be encoded already. */
export type QueryFields = Readonly<Record<string, string | number | Uint8Array | undefined>>;

/** The query of a peer's announce. `port` is the port where the peer listens. A field that is undefined is left out. */
export function announceQuery(infoHash: Uint8Array, port: number, more: QueryFields = {}): string {
  return formatQuery({ info_hash: infoHash, peer_id: PEER_ID, port, uploaded: 0, downloaded: 0, left: 1, ...more });
}

export function scrapeQuery(infoHashes: readonly Uint8Array[]): string {
  return infoHashes.map((infoHash) => formatQuery({ info_hash: infoHash })).join('&');
}

function formatQuery(fields: QueryFields): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${value instanceof Uint8Array ? percentEncode(value) : value}`)
    .join('&');
}

/** A request as most clients send it: in one packet, on a connection that serves only this request. */
export function httpGet(target: string): string {
  return `GET ${target} HTTP/1.1\r\nHost: localhost\r\nUser-Agent: test\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n`;
}

/** Announces over a new connection. */
export async function httpAnnounce(
  port: number,
  query: string,
  options?: RawConnectionOptions,
): Promise<HttpAnnounceReply> {
  const reply = await exchange(port, httpGet(`/announce?${query}`), options);
  return readAnnounceReply(reply, familyOf(options));
}

function familyOf(options: RawConnectionOptions | undefined): AddressFamily {
  return options?.host?.includes(':') ? 6 : 4;
}

export interface HttpAnnounceReply {
  readonly intervalSeconds: number;
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
  readonly peers: PeerAddress[];
}

/** @throws Error with the failure reason, if the reply has one */
export function readAnnounceReply(reply: HttpReply, family: AddressFamily): HttpAnnounceReply {
  const body = bencodedBody(reply);
  const failure = body.get('failure reason');
  if (failure !== undefined) throw new Error(`the tracker replied: ${Buffer.from(failure as Uint8Array)}`);
  const peers = (family === 4 ? body.get('peers') : (body.get('peers6') ?? new Uint8Array(0))) as Uint8Array;
  return {
    intervalSeconds: body.get('interval') as number,
    seeders: body.get('complete') as number,
    leechers: body.get('incomplete') as number,
    completed: body.get('downloaded') as number,
    peers: readCompactPeers(peers, family),
  };
}

export function failureReason(reply: HttpReply): string | undefined {
  const reason = bencodedBody(reply).get('failure reason');
  return reason === undefined ? undefined : Buffer.from(reason as Uint8Array).toString();
}

export function bencodedBody({ body }: HttpReply): BencodeDictionary {
  return decodeDictionary(body);
}

const PEER_ID = Uint8Array.from(randomBytes(20));
