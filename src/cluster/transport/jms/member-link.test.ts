import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ASK_MS, CHUNK_BYTES, WINDOW_BYTES } from './bounds.ts';
import type { Frame } from './frame-queue.ts';
import { LinkSeal, linkSecrets, OwnSession, readHead } from './link-seal.ts';
import { MemberLink } from './member-link.ts';

/** One end of a link whose messages wait until the test delivers or drops them. */
class End {
  readonly session = new OwnSession(1);
  readonly sent: Uint8Array[] = [];
  readonly frames: Frame[] = [];
  link!: MemberLink;

  connect({ session }: End): void {
    const seal = new LinkSeal(linkSecrets({ key: null }, 'test'), this.session, session.publicKey);
    const publisher = { ready: true, publish: (message: Uint8Array) => this.sent.push(message), close: () => {} };
    this.link = new MemberLink(session, seal, publisher);
    this.link.up = true;
  }

  /** Receives everything that the other end has sent. Returns `lost` if the link noticed a loss. */
  receive(other: End): 'lost' | undefined {
    for (const message of other.sent.splice(0)) {
      const frames = this.link.receive(readHead(message)!, this.link.seal.open(message)!);
      if (frames === 'lost') return frames;
      if (frames !== 'repeated') this.frames.push(...frames);
    }
    return undefined;
  }
}

function pair(): readonly [End, End] {
  const [a, b] = [new End(), new End()];
  a.connect(b);
  b.connect(a);
  return [a, b];
}

const later = () => performance.now() + 2 * ASK_MS;

test('sends at most a window ahead of the acknowledgements', () => {
  const [a, b] = pair();
  a.link.queue(1, new Uint8Array(3 * WINDOW_BYTES));
  a.link.flush();
  const ahead = a.sent.reduce((sum, { length }) => sum + length, 0);
  assert.ok(ahead < WINDOW_BYTES + 2 * CHUNK_BYTES, `${ahead} bytes`);
  while (b.frames.length === 0) {
    assert.ok(a.sent.length > 0);
    b.receive(a);
    b.link.tick(performance.now());
    a.receive(b);
  }
  assert.equal(b.frames[0].body.length, 3 * WINDOW_BYTES);
});

test('notices that the last chunk was lost, although no later one follows', () => {
  const [a, b] = pair();
  const now = performance.now();
  a.link.queue(1, Buffer.from('lost'));
  a.link.flush();
  a.sent.length = 0;
  a.link.tick(now);
  assert.equal(a.sent.length, 0, 'the acknowledgement may still be on its way');
  a.link.tick(later());
  assert.equal(b.receive(a), 'lost');
});

test('notices that an acknowledgement was lost', () => {
  const [a, b] = pair();
  a.link.queue(1, Buffer.from('arrives'));
  a.link.flush();
  b.receive(a);
  b.link.tick(performance.now());
  b.sent.length = 0;
  a.link.tick(later());
  b.receive(a);
  b.link.tick(performance.now());
  assert.equal(a.receive(b), 'lost');
});

test('ignores what the broker repeats', () => {
  const [a, b] = pair();
  a.link.queue(1, Buffer.from('once'));
  a.link.flush();
  a.sent.push(...a.sent);
  assert.equal(b.receive(a), undefined);
  assert.equal(b.frames.length, 1);
});
