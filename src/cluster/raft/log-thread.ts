import { randomInt } from 'node:crypto';
import { workerData } from 'node:worker_threads';
import { keepCompiledCode } from '../../runtime/compiled-code.ts';
import { newLatencies } from '../../runtime/latency.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { answerCalls } from '../../runtime/threads/answer-calls.ts';
import { FIRST_LEVEL } from '../consensus/membership.ts';
import type { LogThreadCalls } from '../engine/log-messages.ts';
import { LogServer } from '../engine/log-server.ts';
import { takePrecedence } from '../engine/precedence.ts';
import { SnapshotFiles } from '../engine/snapshot-files.ts';
import { openTransport } from '../transport/open-transport.ts';
import type { RaftLogOptions } from './raft.ts';
import { RaftDisk } from './raft-disk.ts';
import { RaftEngine } from './raft-engine.ts';

// The thread of the consensus: runs the core and talks to members and clients. The disk has a separate thread.

keepCompiledCode();
await run(workerData as RaftLogOptions);

async function run(options: RaftLogOptions): Promise<void> {
  const { folder, cluster, key = null } = options;
  const level = options.featureLevel ?? FIRST_LEVEL;
  const { logging = SILENT } = options;
  const logger = new Logger(logging, 'cluster');
  const latencies = newLatencies();
  const disk = await RaftDisk.open({ folder, cluster, level, latencies, logging });
  const { identity, base } = disk.content;
  const transport = await openTransport(options.network, {
    clusterName: cluster,
    cluster: null,
    self: { member: identity.member, boot: identity.bootCount, nonce: randomInt(2 ** 32) },
    key,
    secondKey: options.secondKey,
    electionTimeoutMs: options.electionTimeoutMs,
    warn: (message) => logger.warn(message),
  });
  const snapshots = new SnapshotFiles(folder, base.index);
  const engine = new RaftEngine({
    ...options,
    level,
    leastLevel: options.leastLevel ?? FIRST_LEVEL,
    disk,
    snapshots,
    transport,
    logger,
    onVoter: () => {
      takePrecedence();
      void disk.change('takePrecedence');
    },
  });
  const server = new LogServer(engine, engine.status(), latencies);
  engine.start(server);
  await engine.meetMembers();

  answerCalls<LogThreadCalls>(
    {
      opened: () => ({ identity, memberPort: transport.port }),
      connect: (port) => server.connect(port),
      describe: (clientPort) => engine.describe(clientPort),
      shareRules: (rules) => engine.shareRules(rules),
    },
    async () => {
      server.drain();
      await engine.finish();
      server.close();
      await transport.close();
      await engine.saved();
      await disk.close();
    },
  );
}
