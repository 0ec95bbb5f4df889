// Requests to the JSON API. The cluster pages ask the instance that they are connected to, the peer pages their peer daemon.

import { signal } from '@preact/signals';
import type { ErrorReply } from '../../../src/api/schemas.ts';
import { parseReply } from './parse-reply.ts';
import { token } from './token.ts';

/** Origin of the API after switching to another member, e.g. `http://192.0.2.7:6969`. '' means the origin of the page. */
export const apiOrigin = signal('');

/** The server refused the request or could not be reached. */
export class ApiFailure extends Error {
  override readonly name = 'ApiFailure';
  /** The code from ErrorReply, or UNREACHABLE without a reply. */
  readonly code: string;
  /** HTTP status; 0 without a reply. */
  readonly status: number;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Time limit for a request. */
const TIMEOUT_MS = 15_000;

/**
 * Requests a JSON resource.
 * @param path including the query, e.g. `/api/v1/contents?limit=50`
 * @throws {ApiFailure}
 */
export async function getJson<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await request('GET', path, { aborted: signal })) as T;
}

/** Does the same with a token that the page has not accepted yet. @throws {ApiFailure} */
export async function getJsonWith<T>(path: string, otherToken: string): Promise<T> {
  return (await request('GET', path, { otherToken })) as T;
}

/**
 * Sends a request that changes something. Returns the reply, or undefined if it is empty.
 * @param body is sent as JSON, unless it is a Blob
 * @throws {ApiFailure}
 */
export async function send<T = undefined>(
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
  path: string,
  body?: unknown,
  timeoutMs?: number,
  signal?: AbortSignal,
): Promise<T> {
  return (await request(method, path, { body, aborted: signal, timeoutMs })) as T;
}

/** Returns the request headers that carry a token, if there is one. */
export function authorization(sent: string = token.peek()): Record<string, string> {
  return sent === '' ? {} : { authorization: `Bearer ${sent}` };
}

/** Adds the token to the path of a link, which cannot have our headers. */
export function withToken(path: string): string {
  if (token.value === '') return path;
  return `${path}${path.includes('?') ? '&' : '?'}access_token=${encodeURIComponent(token.value)}`;
}

interface RequestOptions {
  readonly body?: unknown;
  readonly aborted?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** Instead of the page's token. */
  readonly otherToken?: string;
}

async function request(method: string, path: string, options: RequestOptions): Promise<unknown> {
  const { body, aborted, timeoutMs = TIMEOUT_MS, otherToken } = options;
  const headers = authorization(otherToken);
  const isFile = body instanceof Blob;
  if (body !== undefined) headers['content-type'] = isFile ? body.type : 'application/json';
  const timeout = AbortSignal.timeout(timeoutMs);
  let reply: Response;
  try {
    reply = await fetch(apiOrigin.value + path, {
      method,
      headers,
      // The peer pages have a cookie on other machines. Never send it to another member.
      credentials: 'same-origin',
      cache: 'no-store',
      signal: aborted === undefined ? timeout : AbortSignal.any([aborted, timeout]),
      ...(body !== undefined && { body: isFile ? body : JSON.stringify(body) }),
    });
  } catch (error) {
    if (aborted?.aborted) throw error;
    const host = apiOrigin.value === '' ? location.host : new URL(apiOrigin.value).host;
    throw new ApiFailure(0, 'UNREACHABLE', `${host} is not responding; try again in a moment`);
  }
  if (!reply.ok) throw await failureOf(reply);
  const text = await reply.text();
  return text === '' ? undefined : parseReply(text);
}

async function failureOf(reply: Response): Promise<ApiFailure> {
  const told: ErrorReply | undefined = await reply
    .text()
    .then(parseReply)
    .catch(() => undefined);
  const { code = 'ERROR', message = `the server replied with status ${reply.status}` } = told?.error ?? {};
  return new ApiFailure(reply.status, code, message);
}
