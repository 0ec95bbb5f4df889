// A room of any size for the page of one real peer. The machines are made up, and the peer's own code joins them.

import { countOf } from '../../src/sharing/classroom/hand-in-counts.ts';
import { collectionsOf } from '../../src/sharing/classroom/hand-ins.ts';
import { roomOf } from '../../src/sharing/classroom/room.ts';
import { tally } from '../../src/sharing/send/deliveries/delivery-summary.ts';
import type { Page } from './browser.ts';

const EXAM_ID = 'e'.repeat(32);
export const EXAM_BYTES = 100_000;
const LAB_SIZE = 40;
const SEATS = 30;

/** What is special about the machines, by their numbers. All others have the exam. */
const RECIPIENTS = {
  2: { state: 'downloading', bytesDone: 0.62 * EXAM_BYTES },
  4: { state: 'silent' },
  9: { state: 'asked', code: '4821 0937' },
  14: { state: 'paused', reason: 'the disk is full; free some space there' },
  17: { edits: { kept: 0, setAside: 1 } },
  23: { state: 'declined' },
};
const OFF = 4;
const OUTSIDE = 29;
const OTHER_KEY = 30;

/**
 * Loads the page again with this many machines.
 * @param sender the peer of the page, if it has a delivery
 */
export async function showMadeUpRoom(page: Page, count: number, sender?, prefix = 'pc-'): Promise<void> {
  const machines = Array.from({ length: count }, (_, i) => machineAt(i, prefix));
  const included = machines.filter(({ seat }) => seat < OUTSIDE);
  const served = { state: 'done', bytesDone: 0, bytesPerSecond: 0, reason: null };
  const recipients = included.map(({ id, name, host, seat }) => ({ id, name, host, ...served, ...RECIPIENTS[seat] }));
  const lines = new Map(included.map((each) => [each.id, { ...each, targets: each.labels }]));
  const now = Date.now();
  const finished = sender ? included.filter(({ seat }) => !RECIPIENTS[seat] && seat % 5 < 2) : [];
  const contents = finished.map(({ id, name, machine }) => ({
    id,
    sha1: id,
    name: 'answers.odt',
    sentBy: name,
    state: 'seeding',
    added: now,
    answerTo: [{ handOut: EXAM_ID, machine, isUnchanged: false }],
  }));
  const offers = sender ? [{ from: `${prefix}8`, isPrivate: true, answerTo: EXAM_ID }] : [];
  const delivery = sender && { recipients, lines };
  const exam = { id: EXAM_ID, path: '/exam', to: ['lab'], since: now, series: '', owed: [...lines.values()] };
  const handOuts = sender ? [exam] : [];
  const collections = collectionsOf({ machines, contents, offers, handOuts }).ofHandOuts;
  const room = {
    machines: roomOf({ machines, delivery, contents, collections, followers: [] }),
    handIns: collections.map(countOf),
  };
  if (sender) {
    const { deliveries } = sender;
    const summary = deliveries.summary.bind(deliveries);
    deliveries.summary = (sha1) =>
      summary(sha1) && { ...summary(sha1), state: 'open', awaited: undefined, ...tally(recipients) };
  }
  await page.route('**/api/v1/room*', (route) => route.fulfill({ json: room }));
  await page.reload();
  if (!sender) await page.getByRole('button', { name: 'Show the room' }).click();
  await page.getByText(/^\d+ on, \d+ off$/).waitFor();
}

function machineAt(index: number, prefix: string) {
  const seat = (index % SEATS) + 1;
  return {
    seat,
    id: `m${index}`,
    machine: `m${index}`,
    name: `${prefix}${index + 1}`,
    host: `192.0.2.${index + 1}`,
    labels: [`lab-${'abcde'[Math.floor(index / LAB_SIZE)]}`],
    isPresent: seat !== OFF,
    refusal: seat === OTHER_KEY ? 'it has another key' : undefined,
  };
}
