import { MemorySocket } from '../../../../test/harness/memory-socket.ts';
import { parseReply, type TrackerReply } from '../../../bittorrent/bep15.ts';
import { ANSWER_FOREVER } from '../../../cluster/engine/log-messages.ts';
import { StallWatch } from '../../../runtime/stall-watch.ts';
import { LocalPeers } from '../../answering/local-peers.ts';
import { newCounters } from '../../counters.ts';
import { TEST_LIMITS, type TestInstance } from '../../testing/test-cluster.ts';
import { Passing } from '../passing.ts';
import { Reader } from '../reader.ts';
import { newProgress, type Passed, PROCESSED } from '../reader-messages.ts';
import { ReaderUdp } from '../reader-udp.ts';
import { WriterUdpSocket } from '../writer-sockets.ts';

/** A reader of a test instance, without a thread. What it passes on reaches the writer only when the test says so. */
export class TestReader {
  readonly socket = new MemorySocket(4);
  readonly counters = newCounters();
  readonly stalls = new StallWatch();
  readonly #instance: TestInstance;
  readonly #ofWriter = new MemorySocket(4);
  readonly #writer: WriterUdpSocket;
  readonly #progress = newProgress();
  readonly #passing = new Passing(this.#progress, this.stalls, (passed) => this.#passed.push(passed));
  readonly #passed: Passed[] = [];

  constructor(instance: TestInstance) {
    const { service, log } = instance;
    const { socket, counters, stalls } = this;
    this.#instance = instance;
    this.#writer = new WriterUdpSocket(0, this.#ofWriter, { deadline: () => undefined, send() {} }, () => {});
    service.serve(this.#writer);
    const reader = new Reader({
      log: { answerUntil: () => (log.mayAnswer() ? ANSWER_FOREVER : 0n) },
      shared: service.shared,
      limits: TEST_LIMITS,
      intervalSeconds: 600,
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

  /** Lets the writer take all that the reader has passed on. */
  deliver(): void {
    const { service } = this.#instance;
    this.#passing.flush();
    for (const { number, delayMs, touches, requests } of this.#passed.splice(0)) {
      service.takeDelay(delayMs);
      if (touches !== undefined) service.takeTouches(touches);
      for (const each of requests) if ('bundle' in each) this.#writer.take(each.bundle);
      service.finishTaking();
      this.#progress[PROCESSED] = number;
    }
  }
}
