import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STALL_MS } from '../content/stall.ts';
import type { Report } from './offer-messages.ts';
import { decodeMessage, encodeMessage } from './offer-messages.ts';
import { MAX_RECIPIENTS, Recipients, SILENT_MS } from './recipients.ts';
import { ANSWERED_MS, GROUP_ANSWERED_MS, type KnownMachine } from './silent-targets.ts';

const report = (name: string, told: Partial<Report> = {}): Report => ({
  kind: 'report',
  infoHash: new Uint8Array(20),
  run: new Uint8Array(8),
  challenge: new Uint8Array(8),
  machine: Buffer.from(name.padEnd(8)),
  name,
  calledAs: 'all',
  state: 'downloading',
  bytesDone: 0,
  bytesPerSecond: 5,
  ...told,
});
const states = (recipients: Recipients, nowMs: number) =>
  recipients.at(nowMs).map(({ name, state }) => `${name} ${state}`);

test('names are silent until a machine answers to them', () => {
  const recipients = new Recipients(['lab-a', 'pc-9']);
  assert.deepEqual(states(recipients, 0), ['lab-a silent', 'pc-9 silent']);
  recipients.heard(report('pc-1', { calledAs: 'lab-a' }), '192.0.2.1', 0);
  recipients.heard(report('pc-10', { calledAs: 'lab-a' }), '192.0.2.10', 0);
  assert.deepEqual(states(recipients, 0), ['pc-1 downloading', 'pc-9 silent', 'pc-10 downloading']);
});

test('a machine that stops reporting becomes silent, unless it is complete', () => {
  const recipients = new Recipients(['all']);
  recipients.heard(report('a'), '192.0.2.1', 0);
  recipients.heard(report('b', { state: 'done' }), '192.0.2.2', 0);
  assert.deepEqual(states(recipients, SILENT_MS), ['a downloading', 'b done']);
  assert.deepEqual(states(recipients, SILENT_MS + 1), ['a silent', 'b done']);
  recipients.heard(report('a', { state: 'done' }), '192.0.2.1', SILENT_MS + 2);
  assert.deepEqual(states(recipients, SILENT_MS + 2), ['a done', 'b done']);
});

test('a flood of invented machines uses a limited amount of memory', () => {
  const recipients = new Recipients(['all']);
  for (let i = 0; i < MAX_RECIPIENTS + 10; i++) recipients.heard(report(String(i)), '192.0.2.1', 0);
  assert.equal(recipients.at(0).length, MAX_RECIPIENTS);
});

test('one machine can answer to several targets, with or without .local', () => {
  const recipients = new Recipients(['pc-1.local', 'lab-a', '192.0.2.1']);
  recipients.heard(report('pc-1', { calledAs: 'pc-1', alsoCalled: ['lab-a', '192.0.2.1'] }), '192.0.2.1', 0);
  assert.deepEqual(states(recipients, 0), ['pc-1 downloading']);
});

test('a known machine is missed if a target includes it', () => {
  const machine = { id: 'x', name: 'pc-3', host: '192.0.2.3', labels: ['lab-a'], reason: 'seen', isExpected: true };
  const missed = (to: string, isExpected = true) =>
    new Recipients([to], { known: () => [{ ...machine, isExpected }] }).at(0).map((each) => [each.name, each.reason]);
  for (const to of ['all', 'lab-a', 'PC-3.local']) assert.deepEqual(missed(to), [['pc-3', 'seen']], to);
  assert.deepEqual(missed('lab-b'), [['lab-b', undefined]]);
  assert.deepEqual(missed('all', false), []);
  assert.deepEqual(missed('192.0.2.3', false), [['192.0.2.3', 'seen']]);
});

test('a machine with another key is named as left out, unless a silent target explains that already', () => {
  const machine = { id: 'x', name: 'pc-3', host: '192.0.2.3', labels: ['lab-a'], reason: 'key', isExpected: false };
  const leftOut = (to: string, answers: boolean) => {
    const recipients = new Recipients([to], { known: () => [machine] });
    if (answers) recipients.heard(report('pc-1', { calledAs: to }), '192.0.2.1', 0);
    return recipients.leftOut.map(({ name }) => name);
  };
  for (const to of ['all', 'lab-a']) assert.deepEqual(leftOut(to, true), ['pc-3'], to);
  assert.deepEqual(leftOut('lab-b', true), []);
  assert.deepEqual(leftOut('lab-a', false), []);
});

test('clones of release 0.2.0 are different machines, and what they had before is marked as unchecked', () => {
  const recipients = new Recipients(['all']);
  const second = { challenge: Buffer.from('another!') };
  recipients.heard(report('lab', { state: 'done' }), '192.0.2.1', 0);
  recipients.heard(report('lab', second), '192.0.2.2', 0);
  recipients.heard(report('lab', { ...second, state: 'done' }), '192.0.2.2', 0);
  assert.deepEqual(
    recipients.at(0).map(({ reason }) => reason !== undefined),
    [true, false],
  );
});

const TEACHER = { id: 't', name: 'teacher.lab', host: '192.0.2.9', labels: ['room-7'], version: '0.4.0' };
const WILLING = { ...TEACHER, reason: undefined, isExpected: true };
const REFUSING = { ...TEACHER, reason: 'key', refuses: true, isExpected: false };
const rowsOf = (to: string, known: KnownMachine[], atMs: number) =>
  new Recipients([to], { known: () => known, searchedMs: (nowMs) => nowMs }).at(atMs);

test('a wrong key is a mistake once the right machines have had time to answer', () => {
  const mistakes = (to: string, atMs: number) => rowsOf(to, [REFUSING], atMs).flatMap(({ mistake }) => mistake ?? []);
  for (const [to, ms] of [
    ['teacher', ANSWERED_MS],
    ['192.0.2.9', ANSWERED_MS],
    ['room-7', GROUP_ANSWERED_MS],
    ['all', GROUP_ANSWERED_MS],
  ] as const) {
    assert.deepEqual([mistakes(to, ms - 1), mistakes(to, ms)], [[], ['key']], to);
    assert.equal(rowsOf(to, [REFUSING], ANSWERED_MS)[0].reason, 'key');
  }
  const mixed = rowsOf('room-7', [REFUSING, { ...WILLING, id: 'w' }], GROUP_ANSWERED_MS);
  assert.deepEqual(
    mixed.map(({ id, mistake }) => [id, mistake]),
    [['w', undefined]],
  );
});

test('an unknown target gets the nearest name, and firewalls are blamed only if nobody answers', () => {
  const said = (to: string, known: KnownMachine[] = [WILLING]) => {
    const [{ mistake = 'waits', reason }] = rowsOf(to, known, ANSWERED_MS);
    return `${mistake}: ${reason}`;
  };
  assert.equal(rowsOf('techer', [WILLING], ANSWERED_MS - 1)[0].reason, undefined);
  assert.match(said('techer.local'), /^name: .*did you mean "teacher"\?$/);
  assert.match(said('room7'), /^name: .*did you mean "room-7"\?$/);
  assert.match(said('room-8'), /^waits: .*did you mean "room-7"\?$/, 'its machines may be starting');
  for (const to of ['printer', '192.0.2.8']) assert.match(said(to), /^waits: (?!.*(firewall|did you mean))/);
  assert.match(said('teacher', []), /^waits: .*firewall/);
});

/** Returns the stall of a machine that has reported each second until `lastMs`. */
function stallAfter(lastMs: number, fieldsAt: (ms: number) => Partial<Report>, nowMs = lastMs) {
  const recipients = new Recipients(['pc-1'], { offeredAt: { ms: 0, unixMs: 1e12 } });
  for (let ms = 0; ms <= lastMs; ms += 1_000) {
    const sent = report('pc-1', { calledAs: 'pc-1', bytesPerSecond: 0, ...fieldsAt(ms) });
    recipients.heard(decodeMessage(encodeMessage(sent)) as Report, '192.0.2.1', ms);
  }
  return recipients.at(nowMs)[0].stall;
}

test('a machine without progress has a reason after ten seconds, whatever its release', () => {
  const cases: [string, (ms: number) => Partial<Report>][] = [
    ['NOT_ACCEPTED', () => ({ state: 'asked' })],
    ['NO_PROGRESS', () => ({})],
    ['NO_PROGRESS', (ms) => ({ bytesDone: 7, bytesPerSecond: 20_000 - ms })],
    ['NEW_CODE', (ms) => (ms < STALL_MS ? { isProgressing: true } : { stallCode: 'NEW_CODE', reason: 'why' })],
  ];
  for (const [code, fieldsAt] of cases) {
    assert.equal(stallAfter(STALL_MS - 1, fieldsAt), undefined);
    assert.partialDeepStrictEqual(stallAfter(STALL_MS, fieldsAt), { code, since: 1e12 });
  }
  assert.equal(stallAfter(0, () => ({ stallCode: 'DISK', reason: 'why' }))?.message, 'why');
  assert.match(stallAfter(0, () => ({}), STALL_MS)!.message, /stopped answering/);
  assert.equal(new Recipients(['pc-1']).at(STALL_MS)[0].stall?.code, 'SILENT');
});

test('a slow, busy or finished machine has no stall', () => {
  const cases: Partial<Report>[] = [
    { bytesPerSecond: 5 },
    { isProgressing: true },
    { state: 'done' },
    { state: 'paused' },
  ];
  for (const fields of cases)
    assert.equal(
      stallAfter(3 * STALL_MS, () => fields),
      undefined,
    );
});
