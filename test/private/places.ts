import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import type { Topology } from '../faults/stage.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { StallingProxy } from '../harness/stalling-proxy.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { CUTS, cutOff } from '../network/cuts.ts';
import { CLIENT, Lan, missingForLan } from '../network/lan.ts';

export const NAMES = ['a', 'b', 'c'];

/** Where three instances run, and how one of them is cut off from its log. Clients can always reach all of them. */
export interface Surroundings {
  readonly place?: Topology;
  argsOf(name: string): readonly string[];
  ipv6Of(name: string): string;
  cut(name: string, random: Random): Promise<void>;
  heal(): Promise<void>;
}

export interface Engine {
  readonly name: string;
  /** For a test's `skip`. */
  missing(): string | false;
  open(stack: AsyncDisposableStack): Promise<Surroundings>;
}

/** Each instance is on its own host of a switched network. */
export const raft: Engine = {
  name: 'Raft',
  missing: missingForLan,
  async open(stack) {
    const keyFile = join(stack.use(await temporaryFolder()).path, 'key');
    writeFileSync(keyFile, formatMemberKey(generateMemberKey()));
    const lan = stack.use(await Lan.open(NAMES));
    const ipv6Of = (name: string) => `fd69::${[...NAMES, CLIENT].indexOf(name) + 1}`;
    for (const name of [...NAMES, CLIENT]) lan.ip(name, `addr add ${ipv6Of(name)}/64 dev eth0 nodad`);
    const hostOf = (name: string) => lan.host(name).address;
    return {
      place: {
        client: hostOf(CLIENT),
        target: (name) => ({ host: hostOf(name), port: 7_001 + NAMES.indexOf(name) }),
        on: (name, start) => lan.host(name).namespace.within(start),
      },
      argsOf: (name) => [
        '--key-file',
        keyFile,
        '--viewer',
        hostOf(CLIENT),
        '--host',
        hostOf(name),
        '--host',
        ipv6Of(name),
      ],
      ipv6Of,
      cut: (name, random) => cutOff(lan, name, NAMES, random.pick(CUTS)),
      heal: () => lan.heal(),
    };
  },
};

/** Each instance reaches etcd through its own proxy. */
export const etcd: Engine = {
  name: 'etcd',
  missing: () => missingPrograms('etcd'),
  async open(stack) {
    const nodes = stack.adopt(await EtcdNodes.start(), (started) => started.close());
    const port = Number(new URL(nodes.urls[0]).port);
    const proxies = new Map<string, StallingProxy>();
    for (const name of NAMES) proxies.set(name, stack.use(await StallingProxy.start(port)));
    return {
      argsOf: (name) => ['--engine', 'etcd', '--etcd', `http://127.0.0.1:${proxies.get(name)!.port}`],
      ipv6Of: () => '::1',
      cut: async (name) => proxies.get(name)!.stall(),
      async heal() {
        for (const proxy of proxies.values()) proxy.resume();
      },
    };
  },
};
