import { workerData } from 'node:worker_threads';
import { targetParser } from '../../../bittorrent/announce-shapes.ts';
import { LogClient } from '../../../cluster/engine/log-client.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { borrowTcpAcceptor } from '../../../net/tcp/batched-tcp-acceptor.ts';
import type { TcpAcceptor } from '../../../net/tcp/tcp-acceptor.ts';
import { borrowUdpSocket } from '../../../net/udp/batched-udp-socket.ts';
import type { UdpSocket } from '../../../net/udp/udp-socket.ts';
import { keepCompiledCode } from '../../../runtime/compiled-code.ts';
import { Logger } from '../../../runtime/logger.ts';
import { answerCalls, notify } from '../../../runtime/threads/answer-calls.ts';
import { STALL_TURN_MS, StallWatch } from '../../../runtime/threads/stall-watch.ts';
import { LocalPeers } from '../../answering/local-peers.ts';
import { COUNTER, GAUGE_SERVE_CPU_SECONDS } from '../../base/counters.ts';
import { BundleReader } from '../../base/messages/datagram-bundle.ts';
import { ForwardedSocket } from '../../forwarding/forwarded-socket.ts';
import { NO_MASTER } from '../../front-ends/http/http-replies.ts';
import { HttpsEntrances } from '../../front-ends/http/https-entrances.ts';
import { Passing } from './passing.ts';
import { Reader } from './reader.ts';
import { ReaderHttp } from './reader-http.ts';
import { FINISHED, type Passed, type ReaderCalls, type ReaderOptions, type Replies, TURNS } from './reader-messages.ts';
import { ReaderUdp } from './reader-udp.ts';

/** A further serve thread. It answers what changes nothing, and passes the rest to the first one. */
async function main(options: ReaderOptions): Promise<void> {
  const { counters, progress } = options;
  const log = await LogClient.connect(options.log);
  const logger = new Logger(options.logging, 'serve');
  const localPeers = new LocalPeers(options.serving.publicAddresses);
  localPeers.follow(log.status);
  log.on('members', (status) => localPeers.follow(status));
  const stalls = new StallWatch();
  const passing = new Passing(progress, stalls, (passed) => notify<Passed>(passed));
  const reader = new Reader({ ...options, log, localPeers, passing, stalls });
  const proxies = new TrustedProxies(options.serving.trustedProxies, (message) => logger.warn(message));
  const https = new HttpsEntrances(counters);
  const http = new ReaderHttp(reader, proxies, targetParser(options.serving.announceUrls), https);
  const sockets = new Map<number, UdpSocket>();
  const acceptors = new Map<number, TcpAcceptor>();
  /** Replies that were lost, except those that an open socket counts. */
  let unsent = 0;

  const forwarded = ([4, 6] as const).map((family) => {
    const socket = new ForwardedSocket(family, (to, message) => log.send(to, message));
    const pass = (count: number) =>
      socket.giveBack(socket.received, count, (slave, bundle) => passing.forwarded(slave, bundle));
    new ReaderUdp(reader, { socket, isForwarded: true, pass }).start();
    return socket;
  });

  const turns = setInterval(() => {
    stalls.turn();
    Atomics.add(progress, TURNS, 1);
    counters[COUNTER.udpUnsent] = sockets.values().reduce((sum, socket) => sum + socket.unsent, unsent);
    for (const socket of sockets.values()) counters[COUNTER.udpDroppedByKernel] += socket.takeKernelDrops?.() ?? 0;
    const { user, system } = process.threadCpuUsage();
    counters[GAUGE_SERVE_CPU_SECONDS] = (user + system) / 1e6;
  }, STALL_TURN_MS);

  answerCalls<ReaderCalls>(
    {
      started() {},
      serve(id, protocol, bound) {
        if (protocol === 'tcp') {
          const acceptor = borrowTcpAcceptor(bound);
          acceptors.set(id, acceptor);
          http.serve(id, acceptor);
          return;
        }
        const socket = borrowUdpSocket(bound);
        sockets.set(id, socket);
        const pass = (count: number) => passing.datagrams(id, socket.family, socket.received, count);
        new ReaderUdp(reader, { socket, pass }).start();
      },
      release,
      useHosts(hosts) {
        localPeers.hosts = hosts;
      },
      addHttps: (port, entrance) => https.add({ ...entrance, port }),
      answer(slave, message) {
        Atomics.add(progress, FINISHED, 1);
        try {
          const bundle = new BundleReader(message);
          forwarded[bundle.family === 4 ? 0 : 1].receive(slave, bundle);
        } catch (error) {
          // An instance of another version sent it.
          if (!(error instanceof RangeError)) throw error;
        }
      },
      send(replies) {
        Atomics.add(progress, FINISHED, 1);
        if ('bundle' in replies) sendDatagrams(replies, new BundleReader(replies.bundle));
        else for (const { fd, reply } of replies.connections) sendReply(replies, fd, reply);
      },
    },
    async () => {
      clearInterval(turns);
      for (const id of [...sockets.keys(), ...acceptors.keys()]) release(id);
      passing.flush();
      await log.close();
    },
  );

  function release(id: number): void {
    (sockets.get(id) ?? acceptors.get(id))?.close();
    unsent += sockets.get(id)?.unsent ?? 0;
    sockets.delete(id);
    acceptors.delete(id);
  }

  /** The process may have been suspended since the writer made the replies. */
  function maySend({ until }: Replies): boolean {
    return process.hrtime.bigint() < until || log.mayAnswer();
  }

  function sendDatagrams(replies: Replies, bundle: BundleReader): void {
    const socket = sockets.get(replies.id)!;
    const count = bundle.left;
    while (bundle.left > 0) {
      const slot = socket.reserve();
      bundle.read(socket.outgoing, slot);
      socket.queue(socket.outgoing.lengths[slot]);
    }
    if (maySend(replies)) {
      socket.flush();
    } else {
      socket.drop();
      unsent += count;
    }
  }

  function sendReply(replies: Replies, fd: number, reply: Uint8Array): void {
    const acceptor = acceptors.get(replies.id)!;
    if (maySend(replies)) acceptor.replyAndClose(fd, reply, reply.length);
    else http.refuse(acceptor, fd, NO_MASTER);
  }
}

keepCompiledCode();
await main(workerData as ReaderOptions);
