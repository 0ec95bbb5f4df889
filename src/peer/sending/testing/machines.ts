import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { PATH_KEYS_FILE, PathKeys } from '../../content/signing/path-keys.ts';
import { LocalPeer } from '../../control/local-peer.ts';
import { Peer } from '../../control/peer.ts';
import type { Delivery, MachineStatus } from '../../control/peer-control.ts';
import type { PeerService } from '../../control/service/peer-service.ts';

export const HOST = '127.0.0.1';

/** A peer that sends and receives. `peer` lets a test do what the commands never would. */
export interface TestMachine {
  readonly peer: Peer;
  readonly control: LocalPeer;
  readonly service: PeerService;
}

/** Machines in this process that find each other on loopback. They are closed after the test. */
export class Machines {
  readonly lan = { group: testNetwork().group, interfaces: [HOST] };
  readonly #root = temporaryFolder();
  readonly #t: TestContext;

  constructor(t: TestContext) {
    this.#t = t;
  }

  path(...names: string[]): string {
    return join(this.#root, ...names);
  }

  /** Opens a machine that downloads to the folder of its name. It resumes what an earlier one of that name has left. */
  async open(name: string, key: MemberKey | null = null, labels: string[] = []): Promise<TestMachine> {
    const dataFolder = this.path(`${name}-data`);
    const downloads = this.path(name);
    const scope = Scope.root();
    const pathKeys = new PathKeys(join(dataFolder, PATH_KEYS_FILE), scope);
    const peer = await Peer.open({ scope, dataFolder, pathKeys, remembers: true, cluster: this.lan, host: HOST });
    const control = new LocalPeer(peer, { key, dataFolder, userFolder: dataFolder, downloads });
    this.#t.after(() => control.close());
    const service = await control.serve({ uploadFolder: join(dataFolder, 'up'), machine: { name, labels } });
    return { peer, control, service };
  }
}

/** Waits until the sender's table shows a machine in this state. */
export function rowOf(delivery: Delivery, name: string, state: MachineStatus['state']): Promise<MachineStatus> {
  return waitFor(`${name} is ${state}`, async () =>
    (await delivery.machines()).find((each) => each.name === name && each.state === state),
  );
}

/** Accepts the first offer, once there is one. */
export async function acceptNext({ service }: TestMachine): Promise<void> {
  const { sha1, id } = await waitFor('an offer', () => service.offers[0]);
  await service.acceptOffer(sha1, undefined, id);
}
