import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Scope } from '../../runtime/scope.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { absentOf } from './machine-ids.ts';
import { MAX_UNLABELLED, type SeenMachine, SeenMachines } from './seen-machines.ts';

const seen = (name: string, host: string, more: Partial<SeenMachine> = {}): SeenMachine => ({
  machine: name,
  name,
  host,
  labels: [],
  seenAt: Date.now(),
  ...more,
});
const hosts = (machines: readonly SeenMachine[]) => machines.map(({ host }) => host).sort();

test('a missing clone is absent; a machine with a new address or data folder is not', () => {
  const before = [seen('lab', '1'), seen('lab', '2'), seen('moved', '3'), seen('reinstalled', '4')];
  const now = [seen('lab', '2'), seen('moved', '9'), seen('reinstalled', '8', { machine: 'new' })];
  assert.deepEqual(hosts(absentOf(before, now)), ['1']);
});

test('a machine is remembered once for all its logins, but clones and peers with other labels separately', () => {
  const file = new SeenMachines(join(temporaryFolder(), 'machines.json'), 'own', Scope.root());
  const login = (machine, host, more = {}) => seen('pc', host, { machine, card: 'one', ...more });
  file.add([login('anna', '1'), login('ben', '1')]);
  assert.equal(file.read().length, 1);
  file.add([login('ben', '1'), login('ben', '2', { card: 'two' }), login('farm', '3', { labels: ['farm'] })]);
  assert.deepEqual(hosts(file.read()), ['1', '2', '3']);
});

test('machines are remembered for each key, until they are forgotten, however long ago they were seen', () => {
  const path = join(temporaryFolder(), 'data', 'machines.json');
  const own = new SeenMachines(path, 'own', Scope.root());
  const other = new SeenMachines(path, 'other', Scope.root());
  own.add([seen('a', '1', { labels: ['lab'] }), seen('b', '2'), seen('c', '3', { seenAt: 0 })]);
  other.add([seen('d', '4')]);
  own.add([seen('b', '5')]);
  assert.deepEqual([hosts(own.read()), hosts(other.read())], [['1', '3', '5'], ['4']]);
  assert.deepEqual([own.forget('lab'), own.forget('lab'), hosts(own.read())], [['a'], [], ['3', '5']]);
  assert.deepEqual([...own.readForgotten()], ['a']);
  own.add([seen('a', '1')]);
  assert.deepEqual([...own.readForgotten()], []);
});

test('the limit drops no machine with a label', () => {
  const file = new SeenMachines(join(temporaryFolder(), 'machines.json'), 'own', Scope.root());
  const many = (prefix: string, more = {}) =>
    Array.from({ length: MAX_UNLABELLED + 1 }, (_, i) => seen(`${prefix}${i}`, `${prefix}${i}`, more));
  file.add(many('pc', { labels: ['room'], seenAt: 0 }));
  file.add(many('guest'));
  const labelled = file.read().filter(({ labels }) => labels.length > 0);
  assert.deepEqual([labelled.length, file.read().length], [MAX_UNLABELLED + 1, 2 * MAX_UNLABELLED + 1]);
});

test('a damaged file is named, and stays as it is, like one of a newer release', () => {
  const path = join(temporaryFolder(), 'machines.json');
  const machines = new SeenMachines(path, '', Scope.root());
  for (const text of ['', '{', 'null', '{"version":1}', '{"version":1,"machines":[null,{"name":7}]}']) {
    writeFileSync(path, text);
    machines.add([seen('a', '1')]);
    assert.throws(() => machines.requireUndamaged(), { code: 'DAMAGED_MACHINES' });
    assert.throws(() => machines.forget('all'), { code: 'DAMAGED_MACHINES' });
    assert.equal(readFileSync(path, 'utf8'), text);
  }
  writeFileSync(path, '{"version":2}');
  machines.add([seen('a', '1')]);
  assert.equal(readFileSync(path, 'utf8'), '{"version":2}');
});
