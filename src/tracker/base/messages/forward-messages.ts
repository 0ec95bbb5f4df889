/**
 * Messages between instances about client requests, sent with `ReplicatedLog.send`. A slave forwards requests to the master
 * and returns the replies to its clients.
 *
 * | kind            | direction       | fields after the kind byte                      |
 * |-----------------|-----------------|-------------------------------------------------|
 * | DATAGRAMS       | slave to master | family 1, count 2, records of datagram-bundle.ts |
 * | REPLIES         | master to slave | the same                                        |
 * | REQUEST         | slave to master | unused 3, id 4, the request as JSON             |
 * | OUTCOME         | master to slave | unused 1, status 2, id 4, the body              |
 * | RELAY_DATAGRAMS | slave to slave  | as DATAGRAMS, to be passed on to the master     |
 * | RELAY_REQUEST   | slave to slave  | as REQUEST, to be passed on to the master       |
 *
 * All integers are little-endian. A relay forwards RELAY_DATAGRAMS as DATAGRAMS and RELAY_REQUEST as REQUEST. These are never
 * relayed, so there is at most one relay between a slave and the master. The relay returns REPLIES and OUTCOME the same way.
 */

import type { TrackerTarget } from '../../../bittorrent/tracker-target.ts';
import type { AdmissionChange, ImportPlan } from '../admission.ts';
import type { CatalogueChange, StoredTorrent } from '../catalogue.ts';
import type { PrivateChange } from '../user-records.ts';

export const KIND_DATAGRAMS = 1;
export const KIND_REPLIES = 2;
export const KIND_REQUEST = 3;
export const KIND_OUTCOME = 4;
export const KIND_RELAY_DATAGRAMS = 5;
export const KIND_RELAY_REQUEST = 6;
/** Between the main threads of any two instances, see front-ends/websocket/instance-messages.ts. */
export const KIND_BROWSERS = 7;
/** Between any two instances, see threads/inspection/activity-messages.ts. */
export const KIND_ACTIVITY_QUESTION = 8;
export const KIND_ACTIVITY_REPORT = 9;
/** From the master to all others, see answering/renewal-feed.ts. */
export const KIND_RENEWALS = 10;
/** Between any two instances, see threads/inspection/last-seen-survey.ts. */
export const KIND_LAST_SEEN_QUESTION = 11;
export const KIND_LAST_SEEN_ANSWER = 12;
/** Between the master and its slaves, see threads/inspection/calendar-keeper.ts. */
export const KIND_CALENDAR_QUESTION = 13;
export const KIND_CALENDAR = 14;

/** A request that is not a datagram. */
export type ForwardedRequest = HttpRequest | AdminRequest;

export interface HttpRequest extends TrackerTarget {
  readonly type: 'http';
  /** The client's address, 4 or 16 bytes. */
  readonly ip: readonly number[];
  /** Set by the slave that received the request from the client. */
  readonly stamp?: WayStamp;
  /** From the last `Problem` that had one. It proves that the request was sent after that stall. */
  readonly stall?: number | undefined;
}

/**
 * Says on which way a slave forwarded a request. When its way to the master changes, the slave sends its unanswered requests again,
 * but their first copies may still be under way: in a connection that is stuck, or at a relay. One that arrived after the client had its
 * reply would undo the client's next announce. Two rules prevent that:
 *
 * - The master ignores a copy for an earlier term, or with a lower `way` than the slave has used since.
 * - The slave accepts only replies with the stamp of its current way.
 *
 * So when a client has its reply, every other copy has been processed already or never will be.
 *
 * Only the datagrams that a master holds for its own clients have no stamp.
 */
export interface WayStamp {
  /** Random for each process, since `way` starts again with it. */
  readonly run: number;
  /** The term of the master that the request is for, modulo 2^32. */
  readonly term: number;
  /** Grows with each change of the way. */
  readonly way: number;
}

/** How often each content was downloaded, as another tracker has counted it. */
export type DownloadCounts = readonly (readonly [sha1: string, downloads: number])[];

/** A part of a list or a torrent file, see forwarding/uploads.ts. It goes to another instance only from feature level 6 on. */
export interface UploadPart<Plan> {
  /** The same for all parts. */
  readonly upload: string;
  readonly isFirst: boolean;
  readonly plan: Plan;
  /** The length of the whole, and the offset of this part in it. */
  readonly bytes: number;
  readonly at: number;
  /** In base64. */
  readonly part: string;
}

export type AdminRequest =
  /** Done once the asking instance has applied every change that was acknowledged before. */
  | { readonly type: 'read-barrier' }
  | { readonly type: 'change-admission'; readonly change: AdmissionChange }
  | ({ readonly type: 'import-list' } & UploadPart<ImportPlan>)
  | ({ readonly type: 'publish' } & UploadPart<StoredTorrent>)
  | { readonly type: 'change-catalogue'; readonly change: CatalogueChange }
  | { readonly type: 'change-private'; readonly change: PrivateChange }
  | { readonly type: 'step-down' }
  | { readonly type: 'raise-downloads'; readonly counts: DownloadCounts }
  | { readonly type: 'remove-member'; readonly member: string };

/**
 * The result of a forwarded request. For an HTTP request, `status` is the HTTP status; for others, 200 means done. With
 * STATUS_REFUSED the body is a `Problem` as JSON. For an HTTP request it means that the receiving instance is not the master, or
 * has stalled. The sender tries again if its client still waits.
 */
export interface Outcome {
  readonly status: number;
  readonly body: Uint8Array;
}

export const STATUS_DONE = 200;
export const STATUS_REFUSED = 409;

/** An error as it is sent between threads or instances. */
export interface Problem {
  readonly code: string;
  readonly message: string;
  /** Identifies a stall of the receiver, during which the request may have been sent. */
  readonly stall?: number | undefined;
}

/** Returns the outcome of a request that failed with this error. */
export function refused({ code = 'FAILED', message }: Error & { code?: string }, stall?: number): Outcome {
  const problem: Problem = { code, message, stall };
  return { status: STATUS_REFUSED, body: new TextEncoder().encode(JSON.stringify(problem)) };
}

/** Returns the JSON in the body of an `AdminRequest`'s outcome. */
export function bodyOf<Body extends object>({ body }: Outcome): Body {
  return JSON.parse(new TextDecoder().decode(body) || '{}');
}

/** Returns the `stall` in the body of a refusal. */
export function stallOf(body: Uint8Array): number | undefined {
  try {
    return (JSON.parse(new TextDecoder().decode(body)) as Problem).stall;
  } catch {
    return undefined;
  }
}

const HEADER_BYTES = 8;
const ID = 4;
const STATUS = 2;
/** A read barrier travels as an empty change, which the master answers with its commit index. */
const READ_BARRIER: AdminRequest = { type: 'change-admission', change: { list: 'allow' } };

export function isReadBarrier(change: AdmissionChange): boolean {
  return 'list' in change && change.add === undefined && change.remove === undefined;
}

export function encodeRequest(
  id: number,
  request: ForwardedRequest,
  kind: typeof KIND_REQUEST | typeof KIND_RELAY_REQUEST = KIND_REQUEST,
): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify(request.type === 'read-barrier' ? READ_BARRIER : request));
  const message = new Uint8Array(HEADER_BYTES + json.length);
  message[0] = kind;
  new DataView(message.buffer).setUint32(ID, id, true);
  message.set(json, HEADER_BYTES);
  return message;
}

/** Returns undefined if the message cannot be read, since an instance of another version sent it. */
export function decodeRequest(message: Uint8Array): { id: number; request: ForwardedRequest } | undefined {
  if (message.length < HEADER_BYTES) return undefined;
  try {
    const request = JSON.parse(new TextDecoder().decode(message.subarray(HEADER_BYTES)));
    return { id: viewOf(message).getUint32(ID, true), request };
  } catch {
    return undefined;
  }
}

export function encodeOutcome(id: number, { status, body }: Outcome): Uint8Array {
  const message = new Uint8Array(HEADER_BYTES + body.length);
  const view = new DataView(message.buffer);
  message[0] = KIND_OUTCOME;
  view.setUint16(STATUS, status, true);
  view.setUint32(ID, id, true);
  message.set(body, HEADER_BYTES);
  return message;
}

export function decodeOutcome(message: Uint8Array): { id: number; outcome: Outcome } | undefined {
  if (message.length < HEADER_BYTES) return undefined;
  const view = viewOf(message);
  const outcome = { status: view.getUint16(STATUS, true), body: message.subarray(HEADER_BYTES) };
  return { id: view.getUint32(ID, true), outcome };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
