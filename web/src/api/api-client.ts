// Requests to the JSON API. The cluster pages ask the instance that they are connected to, the peer pages their peer daemon.

import { signal } from '@preact/signals';
import type { ErrorReply } from '../../../src/api/schemas.ts';

/** Origin of the API after switching to another member, e.g. `http://192.0.2.7:6969`. '' means the origin of the page. */
export const apiOrigin = signal('');
/** Key in sessionStorage for a token that the user typed, and in localStorage for one that came with the page's address. */
const TOKEN_KEY = 'adminToken';
/** The token that allows this page to change settings; '' without one. */
export const adminToken = signal(rememberedToken());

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
  return (await request('GET', path, undefined, signal)) as T;
}

/**
 * Sends a request that changes something. Returns the reply, or undefined if it is empty.
 * @throws {ApiFailure}
 */
export async function send<T = undefined>(
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
  path: string,
  body?: unknown,
  timeoutMs?: number,
  signal?: AbortSignal,
): Promise<T> {
  return (await request(method, path, body, signal, timeoutMs)) as T;
}

/** Stores the token for this tab. '' deletes it. */
export function setAdminToken(token: string): void {
  adminToken.value = token;
  try {
    localStorage.removeItem(TOKEN_KEY);
    if (token === '') sessionStorage.removeItem(TOKEN_KEY);
    else sessionStorage.setItem(TOKEN_KEY, token);
  } catch {
    // Storage is disabled, so the token lasts until the page is closed.
  }
}

/** Returns the request headers that carry the token, if there is one. */
export function authorization(): Record<string, string> {
  // Other members are a different origin, and they do not allow headers that need a CORS preflight request.
  return adminToken.value !== '' && apiOrigin.value === '' ? { authorization: `Bearer ${adminToken.value}` } : {};
}

/** Adds the token to the path of an event stream or a link, because these requests cannot have our headers. */
export function withToken(path: string): string {
  if (adminToken.value === '') return path;
  return `${path}${path.includes('?') ? '&' : '?'}access_token=${encodeURIComponent(adminToken.value)}`;
}

async function request(
  method: string,
  path: string,
  body: unknown,
  aborted?: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): Promise<unknown> {
  const headers = authorization();
  if (body !== undefined) headers['content-type'] = 'application/json';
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
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
  } catch (error) {
    if (aborted?.aborted) throw error;
    const host = apiOrigin.value === '' ? location.host : new URL(apiOrigin.value).host;
    throw new ApiFailure(0, 'UNREACHABLE', `${host} is not responding; try again in a moment`);
  }
  if (!reply.ok) throw await failureOf(reply);
  const text = await reply.text();
  return text === '' ? undefined : JSON.parse(text);
}

async function failureOf(reply: Response): Promise<ApiFailure> {
  const told: ErrorReply | undefined = await reply.json().catch(() => undefined);
  const { code = 'ERROR', message = `the server replied with status ${reply.status}` } = told?.error ?? {};
  return new ApiFailure(reply.status, code, message);
}

function rememberedToken(): string {
  try {
    const [, brought] = /^#token=([\w-]+)$/.exec(location.hash) ?? [];
    if (brought !== undefined) {
      localStorage.setItem(TOKEN_KEY, brought);
      sessionStorage.removeItem(TOKEN_KEY);
      // Remove the token from the address bar, so that nobody copies it with the address.
      history.replaceState(history.state, '', location.pathname + location.search);
    }
    return sessionStorage.getItem(TOKEN_KEY) ?? localStorage.getItem(TOKEN_KEY) ?? '';
  } catch {
    return '';
  }
}
