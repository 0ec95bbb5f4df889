import { targetParser } from '../../../bittorrent/announce-shapes.ts';
import type { LogClient } from '../../../cluster/engine/log-client.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import type { Logger } from '../../../runtime/logger.ts';
import { notify, reportFailure } from '../../../runtime/threads/answer-calls.ts';
import type { Answers } from '../../../runtime/threads/thread-messages.ts';
import { addressOfKey } from '../../base/listen-address.ts';
import type { ClientService } from '../../front-ends/client-service.ts';
import { ClientSockets, type FrontEnds } from '../../front-ends/client-sockets.ts';
import { type FastPathOptions, serveHttp } from '../../front-ends/http/http-fast-path.ts';
import type { ClientConnection, HttpHandler } from '../../front-ends/http/http-handler.ts';
import { HttpsEntrances } from '../../front-ends/http/https-entrances.ts';
import type { GroupGate } from '../../front-ends/udp/group-gate.ts';
import type { HttpsThreads } from '../https/https-threads.ts';
import type { Readers } from '../readers/readers.ts';
import type { RemoteConnection, ServeCalls, ServeNotice, ServeOptions } from './serve-messages.ts';

export interface EntranceParts {
  readonly options: ServeOptions;
  readonly service: ClientService;
  readonly log: LogClient;
  readonly groupGate: GroupGate;
  readonly logger: Logger;
}

/** The sockets and threads through which the requests of clients reach the service. */
export interface Entrances {
  readonly sockets: ClientSockets;
  readonly readers: Readers | undefined;
  readonly httpsThreads: HttpsThreads | undefined;
  readonly calls: Answers<Pick<ServeCalls, 'follow' | 'listenAt' | 'useCertificate' | 'answerHttp' | 'confirm'>>;
}

export async function openEntrances(parts: EntranceParts): Promise<Entrances> {
  const { options, service } = parts;
  const readers = await startReaders(parts);
  /** The addresses of the client port, and those of other ports. */
  const addresses = { own: options.listening.hosts, more: [] as readonly string[] };
  const useAddresses = (changed: Partial<typeof addresses>) => {
    const { own, more } = Object.assign(addresses, changed);
    service.localPeers.hosts = [...own, ...more];
    readers?.useHosts([...own, ...more]);
  };
  useAddresses({});
  const https = new HttpsEntrances(options.counters);
  const httpsThreads = await startHttps(parts, https, readers);
  const sockets = await ClientSockets.open(options.listening, frontEndsOf(parts, https), readers);
  const calls: Entrances['calls'] = {
    follow(hosts) {
      useAddresses({ own: hosts });
      return sockets.follow(hosts);
    },
    listenAt(keys) {
      useAddresses({ more: keys.map((key) => addressOfKey(key).host) });
      return sockets.listenAt(keys);
    },
    useCertificate: (certificate) => httpsThreads?.use(certificate),
    ...generalServerCalls(service.http),
  };
  return { sockets, readers, httpsThreads, calls };
}

function frontEndsOf({ options, service, groupGate, logger }: EntranceParts, https: HttpsEntrances): FrontEnds {
  const fastPath: FastPathOptions = {
    handler: service.http,
    counters: options.counters,
    proxies: new TrustedProxies(options.serving.trustedProxies, (message) => logger.warn(message)),
    parseTarget: targetParser(options.serving.announceUrls),
    https,
    handOver: (connection) => notify<ServeNotice>({ type: 'connection', connection }),
  };
  return {
    udp: (socket) => service.serve(socket),
    group: (group, own) => service.serveGroup(group, own, () => groupGate.isOpen),
    tcp: (acceptor) => serveHttp(acceptor, fastPath),
  };
}

/** The entrance for requests whose connections the main thread has. */
function generalServerCalls(handler: HttpHandler): Answers<Pick<ServeCalls, 'answerHttp' | 'confirm'>> {
  /** The clients about which the main thread was asked. */
  const inDoubt = new Map<number, (isWaiting: boolean) => void>();
  const connectionOf = ({ id, delayMs }: RemoteConnection): ClientConnection => ({
    delayMs,
    isWaiting: () =>
      new Promise((resolve) => {
        inDoubt.set(id, resolve);
        notify<ServeNotice>({ type: 'is-waiting', client: id });
      }),
  });
  return {
    answerHttp: (request, client) => handler.reply(request, connectionOf(client)),
    confirm(client, isWaiting) {
      inDoubt.get(client)?.(isWaiting);
      inDoubt.delete(client);
    },
  };
}

async function startReaders({ options, service, log, logger }: EntranceParts): Promise<Readers | undefined> {
  if (options.readers.length === 0) return undefined;
  const { Readers } = await import('../readers/readers.ts');
  const readers = new Readers(options, service, log, logger);
  readers.failed.then(reportFailure);
  await readers.started();
  return readers;
}

async function startHttps(
  { options, service }: EntranceParts,
  own: HttpsEntrances,
  readers: Readers | undefined,
): Promise<HttpsThreads | undefined> {
  if (options.https === undefined) return undefined;
  const { HttpsThreads } = await import('../https/https-threads.ts');
  const threads = new HttpsThreads({
    ...options,
    https: options.https,
    handler: service.http,
    serveThreads: [(entrance) => own.add(entrance), ...(readers?.httpsListeners() ?? [])],
    handOver: (connection) => notify<ServeNotice>({ type: 'secure-connection', connection }),
  });
  threads.failed.then(reportFailure);
  await threads.started();
  return threads;
}
