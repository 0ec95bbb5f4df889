import { setTimeout as sleep } from 'node:timers/promises';
import { LogClient } from '../../engine/log-client.ts';
import { startRaftLog } from '../raft.ts';
import { printLine } from './test-processes.ts';
import './bundled-threads.ts';

// The process that tests kill. While it may answer clients, it proposes continuously and prints "index batch" for each
// acknowledged entry. Arguments: folder, name, number of founders, host and port of the members' group.

const [folder, name, expect, host, port] = process.argv.slice(2);
const log = await startRaftLog({
  folder,
  cluster: 'test',
  name,
  clientPort: 0,
  expect: Number(expect),
  // Longer than the tests wait, so they fail if a killed master is not replaced immediately.
  electionTimeoutMs: 60_000,
  network: { transport: 'lan', host: '127.0.0.1', port: 0, group: { host, port: Number(port) } },
});
const client = await LogClient.connect(log.connect());
client.subscribe(0n, { apply: () => undefined });

const PROPOSERS = 16;
await Promise.all(
  Array.from({ length: PROPOSERS }, async (_, proposer) => {
    for (let i = 0; ; i++) {
      while (!client.mayAnswer()) await sleep(1);
      const batch = `${name}${process.pid} ${proposer} ${i}`;
      const index = await client.propose(new TextEncoder().encode(batch)).catch(() => undefined);
      // The proposal was rejected or its outcome is unknown, so it was not acknowledged.
      if (index !== undefined) printLine(`${index} ${batch}`);
    }
  }),
);
