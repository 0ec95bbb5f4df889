import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { PeerTransportError } from '../../base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';

const STEP_MS = 25;

/** Nearby machines in this process, on a clock that the test moves. */
export function testRoom(t: TestContext) {
  const { scope, clock } = testScope(t);
  const network = new MemoryPeerNetwork();
  /** For each machine with a firewall: the hosts that it admits. */
  const firewalls = new Map<string, Set<string>>();
  /** The attempts of all machines to connect. Each names both hosts, in an order that ignores the direction. */
  const dials: string[] = [];
  let count = 0;
  const pass = async (ms: number, isOver = () => false) => {
    for (let passed = 0; passed < ms && !isOver(); passed += STEP_MS) await clock.advance(STEP_MS);
  };
  return {
    network,
    dials,
    pass,
    async within(ms: number, what: string, condition: () => boolean) {
      await pass(ms, condition);
      assert.ok(condition(), `${what} within ${ms} ms`);
    },
    async machine({ hasFirewall = false } = {}) {
      const host = `10.0.0.${++count}`;
      const plain = network.transport(host);
      if (hasFirewall) firewalls.set(host, new Set());
      const manager = new DownloadManager({
        scope: scope.child({ machine: new InProcessMachine() }),
        dataFolder: join(temporaryFolder(), 'data'),
        transport: {
          listen: plain.listen,
          admit: (endpoint) => void firewalls.get(host)?.add(endpoint.host),
          async connect(endpoint, options) {
            dials.push([host, endpoint.host].sort().join(' '));
            const firewall = firewalls.get(endpoint.host);
            // Real transports repeat their first packet.
            if (firewall?.has(host) === false) await scope.sleep(10 * STEP_MS, options?.signal);
            if (firewall?.has(host) === false) throw new PeerTransportError('TIMED_OUT', 'no answer');
            return await plain.connect(endpoint, options);
          },
        },
      });
      t.after(() => manager.close());
      await manager.listen(host, 6881);
      return manager;
    },
  };
}
