import { createServer, type Server } from 'node:http';
import { limitIdleConnections, limitPipelining } from './access/request-limits.ts';
import { answerUnreadable } from './api-errors.ts';

/** Limits on the memory that a client can make a server use. */
export const LIMITS = {
  /** Enough for 1,000 sha1s as JSON. */
  bodyBytes: 64 * 1024,
  /** Request line and headers together. */
  headerBytes: 16 * 1024,
  headerCount: 100,
} as const;

export const TIMEOUTS = {
  /** For the headers of a request to arrive. */
  headersMs: 10_000,
  /** For a whole request to arrive; 0 for no limit. */
  requestMs: 20_000,
  /** Longest time between two requests on a connection. */
  keepAliveMs: 15_000,
  /** Longest time without a byte in either direction during a reply, for example because the client stopped reading. */
  silenceMs: 60_000,
  /** How often the limits are checked. */
  checkMs: 2_000,
};

/** Creates a server that reads requests and limits its connections. It does not listen, and has no routes: see `LazyApp`. */
export function createHttpServer(timeouts = TIMEOUTS): Server {
  const server = createServer({
    maxHeaderSize: LIMITS.headerBytes,
    headersTimeout: timeouts.headersMs,
    requestTimeout: timeouts.requestMs,
    keepAliveTimeout: timeouts.keepAliveMs,
    connectionsCheckingInterval: timeouts.checkMs,
  });
  server.setTimeout(timeouts.silenceMs);
  server.on('clientError', answerUnreadable);
  limitIdleConnections(server);
  limitPipelining(server);
  return server;
}
