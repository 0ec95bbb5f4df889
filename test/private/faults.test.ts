import { test } from 'node:test';
import { etcd, raft } from './places.ts';
import { type Fault, underFaults } from './under-faults.ts';

const SEED = 1;
const toMaster = (...kinds: Fault['kind'][]) => kinds.map((kind) => ({ kind, hitsMaster: true }));

test('with Raft, the feeds equal the truth after a pause, a cut and the death of all', { skip: raft.missing() }, (t) =>
  underFaults(t, raft, SEED, toMaster('pause', 'cut', 'kill all')),
);

test('with etcd, the feeds equal the truth after a kill and a cut', { skip: etcd.missing() }, (t) =>
  underFaults(t, etcd, SEED, toMaster('kill', 'cut')),
);
