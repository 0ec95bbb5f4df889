import type { TestContext } from 'node:test';
import { MemoryLog } from '../../../../test/harness/memory-log.ts';
import { type Datagram, MemorySocket } from '../../../../test/harness/memory-socket.ts';
import {
  encodeAnnounceRequest,
  encodeConnectRequest,
  REPLY_TRANSACTION_ID,
  REQUEST_TRANSACTION_ID,
  writeConnectReply,
} from '../../../bittorrent/bep15.ts';
import type { AddressFamily } from '../../../net/address.ts';
import { ENDPOINT_WORDS } from '../../../net/udp/datagram-slots.ts';
import type { UdpSocket } from '../../../net/udp/udp-socket.ts';
import { StallWatch } from '../../../runtime/threads/stall-watch.ts';
import { LateDatagrams } from '../../answering/late-announces.ts';
import { newCounters } from '../../base/counters.ts';
import type { ForwardedRequest, Outcome } from '../../base/messages/forward-messages.ts';
import { ForwardReceiver } from '../forward-receiver.ts';
import { RequestForwarder } from '../request-forwarder.ts';

const PORTS = 0xffff;

/** An instance with two sockets for each IP version. */
class Instance {
  readonly log: MemoryLog;
  readonly counters = newCounters();
  readonly sockets: readonly MemorySocket[] = ([4, 6, 4, 6] as const).map((family) => new MemorySocket(family));
  readonly forwarder: RequestForwarder;
  readonly receiver: ForwardReceiver;
  readonly asked: ForwardedRequest[] = [];
  answer: (request: ForwardedRequest) => Promise<Outcome> = async () => ({ status: 200, body: Uint8Array.of(1, 2, 3) });

  constructor(log: MemoryLog) {
    this.log = log;
    const stalls = new StallWatch();
    this.forwarder = new RequestForwarder(
      log,
      this.counters,
      new LateDatagrams(stalls, { isPrivate: false }, this.counters),
    );
    for (const socket of this.sockets) {
      this.forwarder.serve(socket);
      socket.start((count) => this.forwarder.forward(socket, count));
    }
    this.receiver = new ForwardReceiver(log, this.forwarder, stalls, (request) => {
      this.asked.push(request);
      return this.answer(request);
    });
  }
}

export function threeInstances(): readonly [Instance, Instance, Instance] {
  const [one, two, three] = MemoryLog.cluster('one', 'two', 'three');
  return [new Instance(one), new Instance(two), new Instance(three)];
}

export function elect(master: Instance, instances: readonly Instance[]): void {
  for (const { log } of instances) log.setMaster(master.log.self);
}

/** Answers every datagram immediately with its own bytes in reverse order. */
export function answerAtOnce({ receiver }: Instance): void {
  for (const socket of receiver.sockets) {
    socket.start((count) => {
      for (let slot = 0; slot < count; slot++) {
        const { start, bytes } = datagramAt(socket, slot);
        reply(socket, socket.received.endpointWords.slice(start, start + ENDPOINT_WORDS), bytes);
      }
    });
  }
}

/** Holds datagrams until `answer` is called, then answers them in reverse order. */
export function answerLater({ receiver }: Instance): { kept: () => number; answer: () => void } {
  const kept: { socket: UdpSocket; endpoint: Int32Array; bytes: Uint8Array }[] = [];
  for (const socket of receiver.sockets) {
    socket.start((count) => {
      for (let slot = 0; slot < count; slot++) {
        const { start, bytes } = datagramAt(socket, slot);
        kept.push({ socket, bytes, endpoint: socket.received.endpointWords.slice(start, start + ENDPOINT_WORDS) });
      }
    });
  }
  return {
    kept: () => kept.length,
    answer() {
      for (const { socket, endpoint, bytes } of kept.reverse()) reply(socket, endpoint, bytes);
      for (const socket of receiver.sockets) socket.flush();
    },
  };
}

function datagramAt({ received }: UdpSocket, slot: number): { start: number; bytes: Uint8Array } {
  const at = slot * received.stride;
  return { start: slot * ENDPOINT_WORDS, bytes: received.bytes.slice(at, at + received.lengths[slot]) };
}

function reply(socket: UdpSocket, endpoint: Int32Array, bytes: Uint8Array): void {
  const slot = socket.reserve();
  socket.outgoing.endpointWords.set(endpoint, slot * ENDPOINT_WORDS);
  socket.outgoing.bytes.set(bytes.toReversed(), slot * socket.outgoing.stride);
  socket.queue(bytes.length);
}

/** Returns datagrams from different clients, with different lengths and contents. */
export function datagrams(family: AddressFamily, count: number, first: number): Datagram[] {
  return Array.from({ length: count }, (_, i) => ({
    host: family === 4 ? `10.0.${i >> 8}.${i & 0xff}` : `2001:db8::${(i + 1).toString(16)}`,
    port: (first + i) % PORTS,
    bytes: Uint8Array.from({ length: 16 + ((first + i) % 300) }, (_, at) => (first + i + at) & 0xff),
  }));
}

export const answered = (sent: readonly Datagram[]) =>
  sent.map((each) => ({ ...each, bytes: each.bytes.toReversed() }));
export const byPort = (a: Datagram, b: Datagram) => a.port - b.port || a.host.localeCompare(b.host);

/** Returns a connect request. Each transaction ID has a client of its own. */
export function connectRequest(transactionId: number, family: AddressFamily = 4): Datagram {
  return {
    host: family === 4 ? '10.0.0.1' : '2001:db8::1',
    port: 1_000 + transactionId,
    bytes: encodeConnectRequest(transactionId),
  };
}

export function announceRequest(transactionId: number, { event, port }: { event: number; port: number }): Datagram {
  const bytes = encodeAnnounceRequest({
    transactionId,
    event,
    port,
    connectionId: 1n,
    infoHash: new Uint8Array(20),
    peerId: new Uint8Array(20),
    left: 1n,
    downloaded: 0n,
    uploaded: 0n,
  });
  return { host: '10.0.0.1', port: 1_000 + transactionId, bytes };
}

export function transactionOf({ bytes }: Datagram): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(REPLY_TRANSACTION_ID);
}

export const byNumber = (a: number, b: number) => a - b;

/** Answers every request with a connect reply, unless it is paused. */
export function tracker({ receiver }: Instance) {
  const asked: number[] = [];
  let kept: (() => void)[] | undefined;
  for (const socket of receiver.sockets) {
    socket.start((count) => {
      for (let slot = 0; slot < count; slot++) {
        const { start, bytes } = datagramAt(socket, slot);
        const endpoint = socket.received.endpointWords.slice(start, start + ENDPOINT_WORDS);
        const transaction = new DataView(bytes.buffer).getUint32(REQUEST_TRANSACTION_ID);
        asked.push(transaction);
        const answer = () => {
          const to = socket.reserve();
          socket.outgoing.endpointWords.set(endpoint, to * ENDPOINT_WORDS);
          socket.queue(writeConnectReply(socket.outgoing.view, to * socket.outgoing.stride, transaction, 1, 2));
        };
        if (kept === undefined) answer();
        else kept.push(answer);
      }
    });
  }
  return {
    /** Transaction IDs of all received requests. */
    asked,
    pause: () => {
      kept = [];
    },
    /** Drops the requests received since `pause`, so that they are never answered. */
    forget: () => {
      kept = [];
    },
    resume: () => {
      for (const answer of kept ?? []) answer();
      kept = undefined;
      for (const socket of receiver.sockets) socket.flush();
    },
  };
}

export function mockClock(t: TestContext): { now: number } {
  const clock = { now: 0 };
  t.mock.method(performance, 'now', () => clock.now);
  return clock;
}
