import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type Stage, type StageMember, underLoad } from '../faults/stage.ts';
import type { TestBroker } from '../harness/brokers/broker.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { LAST_RELEASE, programOf } from '../upgrades/releases.ts';

/** A running etcd or broker. */
export interface Service {
  /** The arguments that make an instance use it. */
  readonly args: readonly string[];
  /** The lines that its absence may cause in the logs. */
  readonly warnings: RegExp;
  /** Ends it with SIGKILL. */
  kill(): Promise<void>;
  start(): Promise<void>;
}

/** A broker proves no death, so even a killed master is replaced only after this time. */
const electionTimeoutMs = 3_000;

/** A cluster forms, survives a killed master and a restart of the service, and loses nothing that it acknowledged. */
export function survives(t: TestContext, service: Service): Promise<void> {
  return underLoad(t, { args: service.args, warnings: service.warnings, electionTimeoutMs }, async (stage) => {
    await kill(stage, await stage.master());
    assert.ok(stage.watch.sources.length > 1, 'another instance must have answered');
    await restart(stage, service);
  });
}

/** The same in the middle of a rolling upgrade: in the end, one instance of the last release and one of this checkout serve together. */
export async function upgrades(t: TestContext, service: Service): Promise<void> {
  const program = await programOf(LAST_RELEASE);
  await underLoad(t, { args: service.args, warnings: service.warnings, electionTimeoutMs, program }, async (stage) => {
    const upgraded = await stage.master();
    await kill(stage, upgraded);
    upgraded.program = SWARMKEEPER;
    await upgraded.start();
    await stage.voters(3);
    await kill(stage, await stage.master().then((master) => (master === upgraded ? stage.slave() : master)));
    await restart(stage, service);
  });
}

export function brokerService(broker: TestBroker): Service {
  return {
    args: ['--broker', broker.url, '--broker-login-file', broker.loginFile],
    warnings: /Without a broker this instance cannot reach the others|the broker \S+ works again/,
    kill: () => broker.stop(),
    start: () => broker.start(),
  };
}

/** Starts the etcd on the PATH, until the end of the test. */
export async function etcdService(t: TestContext): Promise<Service> {
  const etcd = await EtcdNodes.start();
  t.after(() => etcd.close());
  return {
    args: ['--engine', 'etcd', '--etcd', etcd.urls.join(',')],
    warnings: /does not respond: .*This instance keeps trying|etcd works again/,
    kill: () => etcd.nodes[0].kill(),
    start: () => etcd.startAll(),
  };
}

async function kill(stage: Stage, member: StageMember): Promise<void> {
  await member.kill();
  await stage.master();
  await stage.serves();
}

async function restart(stage: Stage, service: Service): Promise<void> {
  await service.kill();
  await stage.watch.silent();
  await service.start();
  await stage.serves();
}
