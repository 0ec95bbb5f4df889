import { type Answered, type EtcdClient, WRITING } from './etcd-client.ts';

// Reads and transactions in the form of etcd's JSON gateway. Keys and values are base64 there, and 64-bit integers are strings.

/** One operation of a transaction. */
export type Operation =
  { readonly requestPut: object } | { readonly requestRange: object } | { readonly requestDeleteRange: object };

export interface KeyValue {
  readonly key: string;
  readonly value: Buffer;
  /** The revision of etcd at which it was last changed. */
  readonly revision: number;
  /** The revision at which it was created. */
  readonly created: number;
}

export interface TransactionResult {
  readonly succeeded: boolean;
  /** The results of the reads, in order. */
  readonly read: readonly (readonly KeyValue[])[];
  /** The revision of etcd after the transaction. */
  readonly revision: number;
  /** When the request was sent; see `Answered`. */
  readonly sentAt: number;
}

export function put(key: string, value: string | Uint8Array, lease?: string): Operation {
  return { requestPut: { key: encode(key), value: encode(value), ...(lease !== undefined && { lease }) } };
}

/** Reads one key, or all from `key` up to but not including `end`. */
export function read(key: string, end?: string, limit?: number): Operation {
  return { requestRange: { ...span(key, end), ...(limit !== undefined && { limit: String(limit) }) } };
}

/** Deletes one key, or all from `key` up to but not including `end`. */
export function remove(key: string, end?: string): Operation {
  return { requestDeleteRange: span(key, end) };
}

/** True if the key has this value, or does not exist (undefined). */
export function equals(key: string, value: string | undefined): object {
  if (value === undefined) return createdAt(key, 0);
  return { key: encode(key), target: 'VALUE', result: 'EQUAL', value: encode(value) };
}

/** True if the key has existed ever since it was created at that revision. A missing key has revision 0. */
export function createdAt(key: string, revision: number): object {
  return { key: encode(key), target: 'CREATE', result: 'EQUAL', create_revision: String(revision) };
}

/** True if no key from `key` up to `end` has changed since that revision. */
export function unchanged(key: string, end: string, revision: number): object {
  return { ...span(key, end), target: 'MOD', result: 'LESS', mod_revision: String(revision + 1) };
}

/**
 * Performs `then` if all conditions hold, otherwise `otherwise`. Linearizable: a majority of the nodes agrees, even to mere reads.
 * @throws as `EtcdClient.call`
 */
export async function transaction(
  client: EtcdClient,
  conditions: readonly object[],
  then: readonly Operation[],
  otherwise: readonly Operation[] = [],
  timeoutMs?: number,
): Promise<TransactionResult> {
  const body = { compare: conditions, success: then, failure: otherwise };
  const kind = [...then, ...otherwise].some((operation) => 'requestPut' in operation) ? WRITING : undefined;
  const { reply, sentAt }: Answered<TransactionReply> = await client.call('kv/txn', body, timeoutMs, kind);
  return {
    succeeded: reply.succeeded ?? false,
    read: (reply.responses ?? []).flatMap(({ response_range: range }) =>
      range === undefined ? [] : [(range.kvs ?? []).map(decodeKeyValue)],
    ),
    revision: Number(reply.header.revision),
    sentAt,
  };
}

/** As the gateway sends it. */
export interface RawKeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly create_revision?: string;
}

export function decodeKeyValue({
  key,
  value = '',
  mod_revision: revision,
  create_revision: created,
}: RawKeyValue): KeyValue {
  return {
    key: Buffer.from(key, 'base64').toString(),
    value: Buffer.from(value, 'base64'),
    revision: Number(revision),
    created: Number(created ?? 0),
  };
}

export function span(key: string, end?: string): object {
  return { key: encode(key), ...(end !== undefined && { range_end: encode(end) }) };
}

function encode(bytes: string | Uint8Array): string {
  return (
    typeof bytes === 'string' ? Buffer.from(bytes) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  ).toString('base64');
}

interface TransactionReply {
  readonly header: { readonly revision: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: { readonly kvs?: readonly RawKeyValue[] } }[];
}
