import type { IncomingMessage } from 'node:http';
import { targetParser } from '../../bittorrent/announce-shapes.ts';
import { type HandshakeCounts, newHandshakeCounts } from '../../net/tls/handshake-counts.ts';
import { isStop } from '../../tracker/answering/late-announces.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { createHttpServer, LIMITS } from '../http-server.ts';
import { LazyApp } from '../lazy-app.ts';
import type { CertificateFiles } from '../tls/certificate-files.ts';
import { HttpsHealth } from '../tls/https-health.ts';
import { TlsHandshakes } from '../tls/tls-handshakes.ts';
import type { AccessSettings } from './access/member-rules.ts';
import type { AppOptions } from './app.ts';
import { earlyParts } from './early-parts.ts';
import { handedConnections } from './handed-connections.ts';
import { passWebSockets } from './websocket-upgrades.ts';

export interface ApiOptions extends Omit<AppOptions, 'pages'> {
  /** Enables HTTPS on the client port, next to HTTP. */
  readonly certificate?: CertificateFiles | undefined;
  /** The same as in `HttpsSettings`, so that the API reports the handshakes of all threads. */
  readonly handshakes?: HandshakeCounts | undefined;
}

export interface Api {
  /** Changes who may use the API, from the next request on. Closes the event streams of those who may no longer read. */
  changeAccess(settings: AccessSettings): void;
  /** Closes all connections, after a short grace period for replies in progress. Can be called twice. */
  close(): Promise<void>;
}

const STAYS_CLOSED =
  'reading needs a token, because the cluster once had --viewer or a viewer token; give one of them again, or --viewer local for this machine and private addresses';

/**
 * Serves the API, the metrics, the pages and unusual tracker requests on the client port. The tracker accepts the connections and
 * hands over those that its serve thread does not answer itself. The routes load with the first request.
 */
export async function startApi(tracker: Tracker, options: ApiOptions): Promise<Api> {
  const { logger, certificate, handshakes = newHandshakeCounts() } = options;
  const early = earlyParts(tracker, options, certificate && new HttpsHealth(certificate, handshakes));
  const warnIfClosed = () => {
    if (early.rules.staysClosed) logger.warn(STAYS_CLOSED);
  };
  warnIfClosed();
  early.rules.onChange(warnIfClosed);
  const loadRoutes = async () => {
    const { buildApp } = await import('./app.ts');
    return await buildApp(tracker, options, early);
  };
  const parseTarget = targetParser(options.announceUrls);
  const isStopAnnounce = ({ method, url = '/' }: IncomingMessage): boolean => {
    const target = parseTarget(url);
    return method === 'GET' && target?.path === '/announce' && isStop(target.query);
  };
  const routes = new LazyApp(loadRoutes, logger, isStopAnnounce);
  const server = createHttpServer().on('request', routes.answer);
  server.maxHeadersCount = LIMITS.headerCount;
  passWebSockets(server, tracker, early.proxies);
  const tls = certificate && new TlsHandshakes(certificate.certificate, { counts: handshakes });
  certificate?.follow((next) => {
    tls?.use(next);
    tracker.useCertificate(next);
  }, logger);
  const connections = handedConnections(server, {
    tls,
    onError: (error) => logger.error({ err: error }, 'cannot take over a connection'),
  });
  tracker.onConnection((connection) => connections.accept(connection));
  logger.info({ hosts: tracker.clientHosts, port: tracker.clientPort }, 'API started');

  let closed: Promise<void> | undefined;
  return {
    changeAccess: (settings) => early.rules.change(settings),
    close() {
      closed ??= (async () => {
        certificate?.close();
        early.https?.close();
        early.events.close();
        early.rules.close();
        await Promise.all([connections.close(), routes.close()]);
        logger.info('API stopped');
      })();
      return closed;
    },
  };
}
