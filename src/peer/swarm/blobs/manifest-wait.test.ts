import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  DONE_MS,
  GRACE_MS,
  HOLD_MS,
  ManifestWait,
  RUMOUR_MS,
  URGENT_HOLD_MS,
  type WaitFacts,
} from './manifest-wait.ts';

type Facts = { readonly [Name in keyof WaitFacts]: ReturnType<WaitFacts[Name]> };

const CALM: Facts = {
  evidence: 'none',
  hasSource: false,
  receivedBytes: 0,
  isMeeting: false,
  isAlone: false,
  isUrgent: false,
};
const OFFERED = { evidence: 'named', hasSource: true } as const;
const FIVE_MINUTES_MS = 300_000;

const CASES: [string, Partial<Facts>, requestsMs: number, doneMs: number][] = [
  ['only other clients are there', {}, 0, 0],
  ['only a web seed has the torrent of another program', { isAlone: true }, 0, 0],
  ['another client was faster than a connection that is being opened', { isMeeting: true }, 0, GRACE_MS],
  ['another client shares its torrent', { evidence: 'likely' }, 0, 0],
  ['a web seed of our torrent was faster than any peer', { evidence: 'likely', isAlone: true }, GRACE_MS, GRACE_MS],
  ['a peer has named one and left', { evidence: 'named' }, GRACE_MS, RUMOUR_MS],
  ['a version names one that nobody offers', { evidence: 'signed' }, GRACE_MS, DONE_MS],
  ['a peer offers one and stalls', OFFERED, HOLD_MS, DONE_MS],
  ['a long one is arriving', { ...OFFERED, receivedBytes: 640 * 1024 }, HOLD_MS + 10_000, DONE_MS + 10_000],
  [
    'peers send garbage without end',
    { ...OFFERED, receivedBytes: 1e12 },
    HOLD_MS + FIVE_MINUTES_MS,
    DONE_MS + FIVE_MINUTES_MS,
  ],
  ['somebody reads the download while it arrives', { ...OFFERED, isUrgent: true }, URGENT_HOLD_MS, DONE_MS],
];

function waitWith(changes: Partial<Facts>): ManifestWait {
  const facts = Object.entries({ ...CALM, ...changes }).map(([name, value]) => [name, () => value]);
  return new ManifestWait(0, Object.fromEntries(facts));
}

for (const [situation, facts, requestsMs, doneMs] of CASES) {
  it(`requests wait ${requestsMs} ms for a manifest, and the end ${doneMs} ms, if ${situation}`, () => {
    const waited = (['holdsRequests', 'holdsDone'] as const).map((holds) => {
      const wait = waitWith(facts);
      let ms = 0;
      while (wait[holds](ms) && ms < 2 * FIVE_MINUTES_MS) ms += 100;
      return ms;
    });
    assert.deepEqual(waited, [requestsMs, doneMs]);
  });
}

it('requests wait for a manifest even if the first peer comes after an hour', () => {
  assert.ok(waitWith(OFFERED).holdsRequests(3_600_000));
});
