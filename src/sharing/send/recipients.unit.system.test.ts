import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { STALL_MS } from '../../peer/content/stall.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { PROTOCOL } from '../base/protocol.ts';
import { MAX_MACHINES } from '../machines/machine-ids.ts';
import { MachineTable, SILENT_MS } from '../machines/machine-table.ts';
import { decodeOfferMessage, encodeOfferMessage } from './offer-messages.ts';
import { Recipients } from './recipients.ts';
import { ANSWERED_MS, GROUP_ANSWERED_MS } from './silent-targets.ts';

const A = '192.0.2.1';
const B = '192.0.2.2';
const C = '192.0.2.3';
/** In a subnet that this machine is no longer in. */
const FORMER = '198.51.100.2';
const GONE_MS = 13_000;
const DONE = { state: 'done' };
const token = (text) => Buffer.from(text.padEnd(8).slice(-8));
const seenAt = (host, name = 'pc') => ({
  machine: token(name).toString('hex'),
  name,
  host,
  labels: ['lab'],
  seenAt: 0,
});
const owedAt = (host, outcome?) => ({ ...seenAt(host), targets: ['lab'], outcome });

/** A delivery and its table. Machines of one name are clones, and each address has a process of its own. */
function deliveryTo(t, targets, { remembered = [], hasLongList = false, ...options } = {}) {
  const { scope, clock } = testScope(t);
  const network = { isOnLink: (host) => host !== FORMER, isOwnAddress: () => false };
  const seen = { read: () => remembered, readForgotten: () => new Set(), add: () => false, moved() {} };
  const table = new MachineTable({ clock, network, seen, hasKey: true });
  const to = targets.split(',');
  const begin = () => {
    const recipients = new Recipients(to, scope, options);
    table.recall();
    recipients.beginRun({ table, isComplete: false, slownessMs: 0, isOwn: () => false }, () => hasLongList);
    return recipients;
  };
  const recipients = begin();
  const claim = (name, host) => ({ name, machine: token(name), instance: token(host), run: token('') });
  const hello = (name, host, { accepts = true, ...told } = {}) => {
    const about = { labels: ['lab'], addresses: [], version: '1.0.0', protocol: PROTOCOL, hasKey: true };
    return table.greeted({ ...claim(name, host), ...about, ...told }, { host, port: 7070 }, accepts)?.machine.id;
  };
  return {
    clock,
    recipients,
    begin,
    states: () => recipients.rows.map(({ state }) => state).sort(),
    lines: () => recipients.rows.map(({ name, state }) => `${name} ${state}`),
    hello,
    /** Only a machine that has sent a hello gets an offer, so one comes first if it is missing. */
    report(name, host, told = {}) {
      if (!table.get(table.idOf(claim(name, host))))
        hello(name, host, { labels: to.filter((each) => each.startsWith('lab')).slice(0, 1) });
      const about = { kind: 'report', port: 1, calledAs: to[0] };
      const progress = { alsoCalled: [], state: 'downloading', bytesDone: 0, bytesPerSecond: 0 };
      const report = { ...about, ...claim(name, host), ...progress, ...told };
      return recipients.receive(decodeOfferMessage('report', encodeOfferMessage(report)), host);
    },
    pass(ms) {
      clock.tick(ms);
      table.expire();
    },
  };
}

test('after a subnet was renumbered, a label still counts a machine that is off', (t) => {
  const remembered = [seenAt(FORMER, 'pc-1'), seenAt(FORMER, 'pc-2')];
  for (const isInNetwork of [undefined, (host) => host !== FORMER]) {
    const { report, lines } = deliveryTo(t, 'lab', { remembered, isInNetwork });
    report('pc-1', A, DONE);
    assert.deepEqual(lines(), ['pc-1 done', 'pc-2 silent']);
    report('pc-2', B, DONE);
    assert.deepEqual(lines(), ['pc-1 done', 'pc-2 done']);
  }
});

test('`all` and names miss no machine of another network', (t) => {
  for (const target of ['all', 'pc-1']) {
    const remembered = [seenAt(A, 'pc-1'), { ...seenAt(FORMER, 'pc-1'), machine: token('other').toString('hex') }];
    const { hello, report, lines } = deliveryTo(t, target, { remembered });
    hello('pc-1', A);
    report('pc-1', A, DONE);
    assert.deepEqual(lines(), ['pc-1 done']);
  }
});

test('names are silent until a machine answers to them', (t) => {
  const { report, lines } = deliveryTo(t, 'lab-a,pc-9');
  assert.deepEqual(lines(), ['lab-a silent', 'pc-9 silent']);
  report('pc-1', A);
  report('pc-10', B);
  assert.deepEqual(lines(), ['pc-1 downloading', 'pc-9 silent', 'pc-10 downloading']);
});

test('a machine that stops reporting becomes silent, unless it is complete', (t) => {
  const { report, lines, pass } = deliveryTo(t, 'all');
  report('a', A);
  report('b', B, DONE);
  pass(SILENT_MS);
  assert.deepEqual(lines(), ['a downloading', 'b done']);
  pass(1);
  assert.deepEqual(lines(), ['a silent', 'b done']);
  report('a', A, DONE);
  assert.deepEqual(lines(), ['a done', 'b done']);
});

test('a flood of invented machines uses a limited amount of memory', (t) => {
  const { hello, recipients } = deliveryTo(t, 'all');
  for (let i = 0; i < MAX_MACHINES + 10; i++) hello(String(i), `10.0.${i >> 8}.${i & 255}`);
  assert.equal(recipients.rows.length, MAX_MACHINES);
});

test('one machine can answer to several targets, with or without .local', (t) => {
  const { hello, report, lines } = deliveryTo(t, `pc-1.local,lab-a,${A}`);
  hello('pc-1', A);
  report('pc-1', A, { calledAs: 'pc-1', alsoCalled: ['lab-a', A] });
  assert.deepEqual(lines(), ['pc-1 downloading']);
});

test('a known machine is missed if a target includes it', (t) => {
  const missed = (to) => {
    const { rows } = deliveryTo(t, to, { remembered: [seenAt(C, 'pc-3')] }).recipients;
    return rows.map(({ name, reason = '' }) => [name, reason.includes('last seen')]);
  };
  for (const to of ['all', 'lab', 'PC-3.local']) assert.deepEqual(missed(to), [['pc-3', true]], to);
  assert.deepEqual(missed('lab-b'), [['lab-b', false]]);
  assert.deepEqual(missed(C), [[C, false]], 'an address does not mean its former holder');
});

test('a machine that reports for one content is owed the others, even if it leaves and cannot be saved', (t) => {
  const { report, begin, pass } = deliveryTo(t, 'lab');
  const second = begin();
  const id = report('pc', A, DONE);
  pass(GONE_MS);
  assert.partialDeepStrictEqual(second.rows, [{ id, state: 'silent' }]);
  assert.partialDeepStrictEqual(begin().rows, [{ name: 'pc', state: 'silent' }]);
});

test('a machine with another key is named as left out, unless a silent target explains that already', (t) => {
  const leftOut = (to, answers) => {
    const { hello, report, recipients } = deliveryTo(t, to);
    hello('pc-3', C, { accepts: false });
    if (answers) report('pc-1', A);
    return recipients.leftOut.map(({ name }) => name);
  };
  for (const to of ['all', 'lab']) assert.deepEqual(leftOut(to, true), ['pc-3'], to);
  assert.deepEqual(leftOut('lab-b', true), []);
  assert.deepEqual(leftOut('lab', false), []);
});

test('the plain hello of a machine with the same key counts for nothing, before or after the sealed one', (t) => {
  const { hello, report, recipients } = deliveryTo(t, 'lab');
  for (const accepts of [false, true, false]) hello('pc', A, { accepts });
  report('pc', A);
  assert.deepEqual([recipients.rows.length, recipients.leftOut], [1, []]);
});

/** @param keys for each machine, whether it has the sender's key */
function rowsOf(t, to, keys, atMs) {
  const { hello, pass, recipients } = deliveryTo(t, to);
  for (const [i, accepts] of keys.entries()) hello('teacher.lab', [A, B][i], { labels: ['room-7'], accepts });
  pass(atMs);
  return recipients.rows;
}

test('a wrong key is a mistake once the right machines have had time to answer', (t) => {
  const mistakes = (to, atMs) => rowsOf(t, to, [false], atMs).flatMap(({ mistake }) => mistake ?? []);
  const times = { teacher: ANSWERED_MS, [A]: ANSWERED_MS, 'room-7': GROUP_ANSWERED_MS, all: GROUP_ANSWERED_MS };
  for (const [to, ms] of Object.entries(times)) {
    assert.deepEqual([mistakes(to, ms - 1), mistakes(to, ms)], [[], ['key']], to);
    assert.match(rowsOf(t, to, [false], ANSWERED_MS)[0].reason, /another key/);
  }
  const mixed = rowsOf(t, 'room-7', [false, true], GROUP_ANSWERED_MS);
  assert.deepEqual(
    mixed.map(({ name, mistake }) => [name, mistake]),
    [['teacher.lab', undefined]],
  );
});

test('an unknown target gets the nearest name, and firewalls are blamed only if nobody answers', (t) => {
  const said = (to, keys = [true]) => {
    const [{ mistake = 'waits', reason }] = rowsOf(t, to, keys, ANSWERED_MS);
    return `${mistake}: ${reason}`;
  };
  assert.equal(rowsOf(t, 'techer', [true], ANSWERED_MS - 1)[0].reason, undefined);
  assert.match(said('techer.local'), /^name: .*did you mean "teacher"\?$/);
  assert.match(said('room7'), /^name: .*did you mean "room-7"\?$/);
  assert.match(said('room-8'), /^waits: .*did you mean "room-7"\?$/, 'its machines may be starting');
  for (const to of ['printer', '192.0.2.8']) assert.match(said(to), /^waits: (?!.*(firewall|did you mean))/);
  assert.match(said('teacher', []), /^waits: .*firewall/);
});

/** Returns the stall of a machine that has reported each second until `lastMs`. Its `since` counts from the offer. */
function stallAfter(t, lastMs, fieldsAt, nowMs = lastMs) {
  const { report, pass, clock, recipients } = deliveryTo(t, 'pc-1');
  const offeredAt = clock.unixMs();
  for (let ms = 0; ms <= lastMs; ms += 1_000) {
    pass(ms - clock.now());
    report('pc-1', A, fieldsAt(ms));
  }
  pass(nowMs - clock.now());
  const [{ stall }] = recipients.rows;
  return stall && { ...stall, since: stall.since - offeredAt };
}

test('a machine without progress has a reason after ten seconds', (t) => {
  const cases = [
    ['NOT_ACCEPTED', () => ({ state: 'asked' })],
    ['NO_PROGRESS', () => ({})],
    ['NO_PROGRESS', (ms) => ({ bytesDone: 7, bytesPerSecond: 20_000 - ms })],
    ['NEW_CODE', (ms) => (ms < STALL_MS ? { isProgressing: true } : { stallCode: 'NEW_CODE', reason: 'why' })],
  ];
  for (const [code, fieldsAt] of cases) {
    assert.equal(stallAfter(t, STALL_MS - 1, fieldsAt), undefined);
    assert.partialDeepStrictEqual(stallAfter(t, STALL_MS, fieldsAt), { code, since: 0 });
  }
  assert.equal(stallAfter(t, 0, () => ({ stallCode: 'DISK', reason: 'why' }))?.message, 'why');
  assert.match(stallAfter(t, 0, () => ({}), STALL_MS).message, /stopped answering/);
  assert.equal(rowsOf(t, 'pc-1', [], STALL_MS)[0].stall?.code, 'SILENT');
});

test('a slow, busy or finished machine has no stall', (t) => {
  for (const fields of [{ bytesPerSecond: 5 }, { isProgressing: true }, DONE, { state: 'paused' }]) {
    assert.equal(
      stallAfter(t, 3 * STALL_MS, () => fields),
      undefined,
    );
  }
});

const stored = (t, machines = [], remembered = []) => deliveryTo(t, 'lab', { isStored: true, machines, remembered });

test('a machine stays owed when it leaves the table, and keeps one line at a new address', (t) => {
  const { report, states, pass } = stored(t);
  report('pc', A);
  pass(GONE_MS);
  assert.deepEqual(states(), ['silent']);
  report('pc', B, DONE);
  assert.deepEqual(states(), ['done']);
});

test('a served machine stays served after a restart, at any of its addresses, and whatever it reports later', (t) => {
  const { hello, report, states, recipients } = stored(t, [owedAt(A, DONE)]);
  const id = hello('pc', 'fe80::1%eth0', { addresses: [A] });
  report('pc', 'fe80::1%eth0', { state: 'paused' });
  assert.deepEqual([states(), recipients.needsOffers(id)], [['done'], false]);
});

test('a served clone at a new address reports again, and never stands in for the one that lacks it', (t) => {
  const { hello, report, states } = stored(t, [owedAt(B), owedAt(A, DONE)]);
  hello('pc', C);
  assert.deepEqual(states(), ['silent', 'silent']);
  report('pc', C, DONE);
  assert.deepEqual(states(), ['done', 'silent']);
});

test('a remembered clone is missed beside one that answers, also behind the same address', (t) => {
  for (const host of [A, B]) {
    const { report, states } = stored(t, [], [seenAt(A), seenAt(host)]);
    report('pc', A, DONE);
    assert.deepEqual(states(), ['done', 'silent']);
  }
});

test('a remembered machine that returns without the label is owed nothing', (t) => {
  const { hello, lines, pass } = stored(t, [], [seenAt(A)]);
  assert.deepEqual(lines(), ['pc silent']);
  hello('pc', A, { labels: [] });
  assert.deepEqual(lines(), ['lab silent']);
  pass(GONE_MS);
  assert.deepEqual(lines(), ['lab silent']);
});

test('another machine that takes the address of a recipient gets nothing', (t) => {
  const { hello, report, lines, recipients } = deliveryTo(t, A, { isStored: true });
  hello('pc', A);
  assert.equal(recipients.needsOffers(hello('other', A)), false);
  assert.equal(report('other', A), undefined);
  assert.deepEqual([recipients.needsOffers(hello('pc', B)), lines()], [true, ['pc silent']]);
});

test('a machine that moves within seconds ends with one line, but a known clone replaces no other', (t) => {
  const statesWith = (machines) => {
    const { hello, report, states, pass } = stored(t, machines);
    report('pc', A);
    hello('pc', B);
    report('pc', B, DONE);
    assert.deepEqual(states(), ['done', 'downloading']);
    pass(GONE_MS / 2);
    hello('pc', B);
    pass(GONE_MS / 2);
    return states();
  };
  assert.deepEqual(statesWith([]), ['done']);
  assert.deepEqual(statesWith([owedAt(A), owedAt(B)]), ['done', 'silent']);
});

test('the rows change only with an event or at the announced time, whatever the machines do', (t) => {
  const { random } = testScope(t).scope;
  const any = (choices) => choices[Math.floor(random.next() * choices.length)];
  for (let round = 0; round < 100; round++) {
    const options = { isStored: round % 2 === 0, remembered: [seenAt(A), seenAt(C, 'off')] };
    const { hello, report, pass, clock, recipients } = deliveryTo(t, `lab,pcc,${B}`, options);
    let shown = { rows: [], dueMs: 0 };
    recipients.changes.on(() => {
      shown.dueMs = 0;
    });
    for (let step = 0; step < 40; step++) {
      const who = [any(['pc', 'other']), any([A, B])];
      any([
        () => hello(...who, any([{}, { accepts: false }, { labels: [] }])),
        () => report(...who, any([{}, DONE, { state: 'asked' }, { bytesPerSecond: 5 }, { isProgressing: true }])),
        () => pass(any([301, 1_103, 4_007])),
      ])();
      if (clock.now() >= shown.dueMs) shown = { rows: recipients.rows, dueMs: recipients.nextChangeMs };
      assert.ok(isDeepStrictEqual(recipients.rows, shown.rows), `round ${round}, step ${step}`);
    }
  }
});

test('repeated hellos and reports emit no change', (t) => {
  const { hello, report, recipients } = stored(t);
  for (const _ of [1, 2]) {
    hello('pc', A);
    report('pc', A, DONE);
    recipients.changes.on(() => assert.fail('an event'));
  }
});

test('a machine with another protocol is named with the side to upgrade, and gets offers once they agree', (t) => {
  for (const [protocol, advice] of [
    [undefined, /1\.0\.0 is too old .*; upgrade it$/],
    [PROTOCOL + 1, /1\.0\.0 is too new .*; upgrade Swarmkeeper here$/],
  ]) {
    const { recipients, hello } = deliveryTo(t, 'lab');
    const id = hello('pc', A, { protocol });
    assert.partialDeepStrictEqual(recipients.rows, [{ name: 'pc', state: 'paused', needsUpgrade: true }]);
    assert.match(recipients.rows[0].reason, advice);
    assert.equal(recipients.needsOffers(id), false);
    hello('pc', A);
    assert.equal(recipients.needsOffers(id), true);
  }
});

test('a machine that was served before the upgrade of the sender stays served', (t) => {
  const { hello, states } = stored(t, [owedAt(A, DONE)]);
  hello('pc', A, { protocol: undefined });
  assert.deepEqual(states(), ['done']);
});

test('a machine may pause to parse a long list', (t) => {
  const { report, pass, states } = deliveryTo(t, 'lab', { hasLongList: true });
  report('pc', A);
  pass(2 * SILENT_MS);
  assert.deepEqual(states(), ['downloading']);
  pass(2 * SILENT_MS);
  assert.deepEqual(states(), ['silent']);
});
