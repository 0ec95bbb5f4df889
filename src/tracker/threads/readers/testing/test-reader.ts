import { MemorySocket } from '../../../../../test/harness/memory-socket.ts';
import { parseReply, type TrackerReply } from '../../../../bittorrent/bep15.ts';
import { ANSWER_FOREVER } from '../../../../cluster/engine/log-messages.ts';
import { StallWatch } from '../../../../runtime/threads/stall-watch.ts';
import { LocalPeers } from '../../../answering/local-peers.ts';
import { DEFAULTS } from '../../../base/configuration.ts';
import { newCounters } from '../../../base/counters.ts';
import { TEST_LIMITS, type TestInstance } from '../../../testing/test-cluster.ts';
import { Passing } from '../passing.ts';
import { Reader } from '../reader.ts';
import { newProgress, type Passed } from '../reader-messages.ts';
import { ReaderUdp } from '../reader-udp.ts';
import { Taking } from '../taking.ts';
import { WriterUdpSocket } from '../writer-sockets.ts';

/** A reader of a test instance, without a thread. What it passes on reaches the writer only when the test says so. */
export class TestReader {
  readonly socket = new MemorySocket(4);
  readonly counters = newCounters();
  readonly stalls = new StallWatch();
  readonly #taking: Taking;
  readonly #ofWriter = new MemorySocket(4);
  readonly #writer: WriterUdpSocket;
  readonly #progress = newProgress();
  readonly #passing = new Passing(this.#progress, this.stalls, (passed) => this.#passed.push(passed));
  readonly #passed: Passed[] = [];

  constructor(instance: TestInstance) {
    const { service, log } = instance;
    const { socket, counters, stalls } = this;
    this.#taking = new Taking(service, (requests) => 'bundle' in requests && this.#writer.take(requests.bundle));
    this.#writer = new WriterUdpSocket(0, this.#ofWriter, { deadline: () => undefined, send() {} }, () => {});
    service.serve(this.#writer);
    const reader = new Reader({
      log: { answerUntil: () => (log.mayAnswer() ? ANSWER_FOREVER : 0n) },
      shared: service.shared,
      limits: TEST_LIMITS,
      serving: { ...DEFAULTS.serving, intervalSeconds: 600 },
      localPeers: new LocalPeers(),
      counters,
      passing: this.#passing,
      stalls,
    });
    new ReaderUdp(reader, { socket, pass: (count) => this.#passing.datagrams(0, 4, socket.received, count) }).start();
  }

  /** The replies that the reader has made itself. */
  get ownReplies(): TrackerReply[] {
    return this.socket.sent.map(({ bytes }) => parseReply(bytes, 4));
  }

  get replies(): TrackerReply[] {
    return [...this.ownReplies, ...this.#ofWriter.sent.map(({ bytes }) => parseReply(bytes, 4))];
  }

  /** Sends what the reader has passed on. The writer takes it in its own time. */
  post(): void {
    this.#passing.flush();
    for (const passed of this.#passed.splice(0)) this.#taking.add(this.#progress, passed);
  }

  /** Lets the writer take all of it now. */
  deliver(): void {
    this.post();
    this.#taking.takeAll();
  }
}
