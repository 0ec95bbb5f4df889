import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyError, FastifyReply, FastifyRequest } from 'fastify';
import { hidePasskeys } from '../bittorrent/tracker-target.ts';
import { CodedError } from '../runtime/coded-error.ts';
import type { ErrorReply } from './schemas.ts';

/** An error that is sent to the client with its own status and code. */
export class ApiError extends CodedError {
  override readonly name = 'ApiError';
  readonly statusCode: number;
  /** See `ErrorSchema`. */
  readonly meant: string | undefined;

  constructor(statusCode: number, code: string, message: string, meant?: string) {
    super(code, message);
    this.statusCode = statusCode;
    this.meant = meant;
  }
}

export function errorReply(code: string, message: string, meant?: string): ErrorReply {
  return { error: { code, message, ...(meant !== undefined && { meant }) } };
}

/**
 * Codes of errors that lead to status 503. `ReplicatedLog.propose` throws them if a change was not made or its outcome
 * is unknown, `Tracker.contents` if searching and sorting is impossible at the moment, `Tracker.backup` if there is no
 * room for a copy.
 */
const UNAVAILABLE = new Set([
  'NOT_MASTER',
  'NO_MAJORITY',
  'UNCERTAIN',
  'LOG_FAILED',
  'LOG_CLOSED',
  'LOG_OVERLOADED',
  'TOO_MANY_CONTENTS',
  'OVERLOADED',
  'TABLES_BEHIND',
  'BACKUP_RUNNING',
  'DISK_FULL',
  'IN_USE',
  'CLOSED',
]);
/** Codes of errors of `Tracker.stepDown`, `removeMember`, `changeAdmission`, `catalogue` and `users` that lead to status 409. */
const CONFLICTS = new Set([
  'HANDOVER_FAILED',
  'MEMBER_ALIVE',
  'MEMBER_NEEDED',
  'ADMISSION_LIST_FULL',
  'OLD_MEMBERS',
  'BLOCKED',
  'CATALOGUE_FULL',
  'PASSKEY_TAKEN',
  'HASH_TAKEN',
  'TOO_MANY_USERS',
  'FOREIGN_CURSOR',
]);

/** Sends an error that a route threw, as JSON. Only faults of this instance are logged. */
export function sendError(error: FastifyError, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const { status, code, message } = describe(error, request);
  if (status >= 500 && !UNAVAILABLE.has(code) && !(error instanceof ApiError))
    request.log.error({ err: error, url: shownPath(request) }, 'request failed');
  return reply
    .status(status)
    .type('application/json; charset=utf-8')
    .send(JSON.stringify(errorReply(code, message, error instanceof ApiError ? error.meant : undefined)));
}

export function sendNotFound(request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const path = shownPath(request);
  return reply
    .status(404)
    .send(errorReply('NOT_FOUND', `there is no ${request.method} ${path}; see /api/v1/openapi.json for what exists`));
}

/** Returns the path without secrets. The query may contain a token, and a mistyped announce URL a passkey. */
function shownPath({ url }: FastifyRequest): string {
  const [path] = url.split('?', 1);
  return path.startsWith('/api/') ? path : hidePasskeys(path);
}

function describe(error: FastifyError, request: FastifyRequest): { status: number; code: string; message: string } {
  if (error.validation?.length) {
    return { status: 400, code: 'BAD_REQUEST', message: validationMessage(error) };
  }
  if (error.code === 'FST_ERR_BAD_URL') {
    return { status: 400, code: 'BAD_REQUEST', message: `${shownPath(request)} has a bad percent-escape` };
  }
  if (error.code === 'FST_ERR_CTP_INVALID_MEDIA_TYPE') {
    return { status: 415, code: codeOf(415), message: 'send the body with the header Content-Type: application/json' };
  }
  if (UNAVAILABLE.has(error.code)) return { status: 503, code: error.code, message: error.message };
  if (error.code === 'BAD_CURSOR') return { status: 400, code: 'BAD_REQUEST', message: `query: ${error.message}` };
  if (error.code === 'TOO_MANY_MATCHES') return { status: 400, code: error.code, message: error.message };
  if (error.code === 'NO_MEMBER' || error.code === 'NO_USER')
    return { status: 404, code: 'NOT_FOUND', message: error.message };
  if (CONFLICTS.has(error.code)) return { status: 409, code: error.code, message: error.message };
  const status = error.statusCode ?? 500;
  if (error instanceof ApiError) return { status, code: error.code, message: error.message };
  if (status >= 500) {
    return {
      status: 500,
      code: 'INTERNAL',
      message: 'the request failed because of an internal error; see the log of the instance',
    };
  }
  return { status, code: codeOf(status), message: error.message };
}

function validationMessage(error: FastifyError): string {
  const where = error.validationContext === 'querystring' ? 'query' : (error.validationContext ?? 'request');
  const { instancePath, message } = error.validation![0];
  const path = instancePath.replace(/^\//, '').replaceAll('/', '.');
  return `${path === '' ? where : `${where}: ${path}`} ${message}`;
}

/** `Not Found` -> NOT_FOUND. */
function codeOf(status: number): string {
  return status === 400 ? 'BAD_REQUEST' : (STATUS_CODES[status] ?? 'ERROR').toUpperCase().replaceAll(/[^A-Z]+/g, '_');
}

/** Answers a request that the HTTP parser refused, directly on the socket, and closes the connection. */
export function answerUnreadable(error: NodeJS.ErrnoException, socket: Socket): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  const [status, message] = unreadable(error.code);
  const body = JSON.stringify(errorReply(codeOf(status), message));
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nContent-Type: application/json; charset=utf-8\r\n` +
      `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`,
    // A client that does not read the reply must not keep the connection open.
    () => socket.destroy(),
  );
}

function unreadable(code: string | undefined): [status: number, message: string] {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return [431, 'the request line and headers are too large'];
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return [408, 'the request took too long to arrive'];
    default:
      return [400, 'this is not an HTTP/1.1 request'];
  }
}
