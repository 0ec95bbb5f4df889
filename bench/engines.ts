/** Who keeps the log of a measured cluster: its instances, or an etcd of three nodes that is started for them. */

import { EtcdNodes } from '../test/harness/etcd-nodes.ts';
import { oneOf, option } from './runner/options.ts';
import { type OpenTransport, openTransport, TRANSPORTS, type Transport } from './transports.ts';

export const ENGINES = ['raft', 'etcd'] as const;
export type Engine = (typeof ENGINES)[number];

/** What the instances of a measured cluster use. */
export interface Setup {
  readonly transport: Transport;
  readonly engine: Engine;
}

export const SETUP_OPTIONS = {
  transport: option(oneOf(TRANSPORTS), 'lan', 'how our instances reach each other'),
  engine: option(oneOf(ENGINES), 'raft', 'who keeps their log'),
};

/** Starts what the instances need besides themselves. */
export async function openSetup({ transport, engine }: Setup): Promise<OpenTransport> {
  const network = await openTransport(transport);
  if (engine === 'raft') return network;
  const etcd = await EtcdNodes.start({ count: 3 });
  return {
    args: [...network.args, '--engine', 'etcd', '--etcd', etcd.urls.join(',')],
    async [Symbol.asyncDispose]() {
      await etcd.close();
      await network[Symbol.asyncDispose]();
    },
  };
}
