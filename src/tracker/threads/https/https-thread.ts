import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { targetParser } from '../../../bittorrent/announce-shapes.ts';
import * as libc from '../../../net/linux/libc.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { TlsContext } from '../../../net/tls/tls-context.ts';
import { keepCompiledCode } from '../../../runtime/compiled-code.ts';
import { Logger } from '../../../runtime/logger.ts';
import { answerCalls, notify } from '../../../runtime/threads/answer-calls.ts';
import { STALL_TURN_MS, StallWatch } from '../../../runtime/threads/stall-watch.ts';
import { lowerThreadPriority } from '../../../runtime/threads/thread-priority.ts';
import { type Arrival, TAKEN } from '../../front-ends/http/https-entrances.ts';
import { HEAD_MS } from '../../front-ends/http/unfinished-requests.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { type ConnectionContext, HttpsConnection } from './https-connection.ts';
import { httpsLimits, IDLE_MS } from './https-limits.ts';
import type { HttpsCalls, HttpsNotice, HttpsThreadOptions, Reply, Request } from './https-messages.ts';
import { TurnPace } from './turn-pace.ts';
import { WaitingConnections } from './waiting-connections.ts';

/** An HTTPS thread does handshakes, and decrypts and encrypts. It knows nothing of swarms. See README.md. */
function main(options: HttpsThreadOptions): void {
  const logger = new Logger(options.logging, 'serve');
  const limits = httpsLimits(options.mostThreads);
  const queue = new HandshakeQueue(limits.queued, { begin, refuse });
  const pace = new TurnPace();
  const connections = new Map<number, HttpsConnection>();
  let tls = new TlsContext(options.credentials);
  let nextId = 0;
  /** Since the last notice. */
  let refused = 0;
  /** Those of this turn of the event loop. */
  const requests: Request[] = [];
  let endOfTurn: NodeJS.Immediate | undefined;
  /** Undefined while the thread has no connections. */
  let ticks: NodeJS.Timeout | undefined;

  const context: ConnectionContext = {
    proxies: new TrustedProxies(options.serving.trustedProxies, (message) => logger.warn(message)),
    parseTarget: targetParser(options.serving.announceUrls),
    stalls: new StallWatch(),
    handshakes: options.handshakes,
    connections,
    opening: new WaitingConnections(limits.opening, HEAD_MS, () => refused++),
    idle: new WaitingConnections(limits.idle, IDLE_MS),
    ask(request) {
      requests.push(request);
      finishTurnSoon();
    },
    handOver: (connection) => notify<HttpsNotice>({ type: 'connection', connection }),
  };

  for (const port of options.arrivals) port.on('message', arrive);
  options.requests.on('message', sendReplies);

  answerCalls<HttpsCalls>(
    {
      started() {},
      use(credentials) {
        tls.close();
        tls = new TlsContext(credentials);
      },
      isWaiting: (id) => connections.get(id)?.isWaiting() ?? false,
    },
    () => {
      for (const replies of unread<Reply[]>(options.requests)) sendReplies(replies);
      for (const arrival of options.arrivals.flatMap(unread<Arrival>)) refuse(arrival);
      clearImmediate(endOfTurn);
      queue.close();
      for (const connection of connections.values()) connection.close();
      tls.close();
    },
  );

  function arrive(arrival: Arrival): void {
    if (ticks === undefined) wake();
    queue.add(arrival);
    finishTurnSoon();
  }

  function finishTurnSoon(): void {
    endOfTurn ??= setImmediate(finishTurn);
  }

  function finishTurn(): void {
    endOfTurn = undefined;
    if (requests.length > 0) options.requests.postMessage(requests.splice(0));
    queue.beginSome();
    if (queue.isEmpty) rest(pace.restMs(performance.now()));
    else finishTurnSoon();
  }

  function begin(arrival: Arrival): void {
    pace.noteHandshake(performance.now());
    Atomics.add(options.backlog, TAKEN, 1);
    new HttpsConnection(nextId++, arrival, tls.accept(), context).start(arrival);
  }

  function refuse([fd]: Arrival): void {
    Atomics.add(options.backlog, TAKEN, 1);
    libc.close(fd);
    refused++;
  }

  function sendReplies(replies: readonly Reply[]): void {
    for (const [id, status, body] of replies) connections.get(id)?.reply(status, body);
  }

  function tick(): void {
    if (refused > 0) notify<HttpsNotice>({ type: 'refused', count: refused });
    refused = 0;
    context.stalls.turn();
    // What clients have sent during a stall may still be unread.
    if (context.stalls.delayMs() > 0) return;
    context.opening.closeLate();
    context.idle.closeLate();
    if (connections.size === 0 && queue.isEmpty) sleep();
  }

  function wake(): void {
    context.stalls.turn();
    ticks = setInterval(tick, STALL_TURN_MS);
  }

  /** A stall during the sleep delays no request, because a client can send one only after its handshake. */
  function sleep(): void {
    clearInterval(ticks);
    ticks = undefined;
    context.stalls = new StallWatch();
  }
}

/** Blocks the thread. With a timer instead, each packet would still wake it. */
function rest(ms: number): void {
  if (ms > 0) Atomics.wait(NEVER_NOTIFIED, 0, 0, ms);
}

const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

/** Takes the messages that wait at a port. */
function unread<Message>(port: MessagePort): Message[] {
  const messages: Message[] = [];
  for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) messages.push(next.message);
  return messages;
}

/** On a core that both want, a serve thread gets three times as much CPU time. The tables still get less than this thread. */
const YIELDING = 5;

lowerThreadPriority(YIELDING);
keepCompiledCode();
main(workerData as HttpsThreadOptions);
