import { randomInt } from 'node:crypto';
import { workerData } from 'node:worker_threads';
import { keepCompiledCode } from '../../runtime/compiled-code.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { answerCalls } from '../../runtime/threads/answer-calls.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, DEFAULT_LIMITS, DEFAULT_TIMING } from '../consensus/config.ts';
import { FIRST_LEVEL } from '../consensus/membership.ts';
import type { LogThreadCalls } from '../engine/log-messages.ts';
import { LogServer } from '../engine/log-server.ts';
import { takePrecedence } from '../engine/precedence.ts';
import { SnapshotFiles } from '../engine/snapshot-files.ts';
import { openTransport } from '../transport/open-transport.ts';
import { Contact } from './contact.ts';
import type { EtcdLogOptions } from './etcd.ts';
import { EtcdClient, now } from './etcd-client.ts';
import { EtcdEngine } from './etcd-engine.ts';
import { joinCluster } from './join-cluster.ts';
import { Keys } from './keys.ts';
import { MemberFile } from './member-file.ts';
import { awaitEndOfOldMembers } from './old-members.ts';

// The thread of the log: talks to etcd, to the other members and to the clients.

/** No snapshot has this index. */
const NO_INDEX = -1;

keepCompiledCode();
await run(workerData as EtcdLogOptions);

async function run(options: EtcdLogOptions): Promise<void> {
  const { etcd, folder, cluster, key = null, logging = SILENT } = options;
  const { featureLevel: level = FIRST_LEVEL, leastLevel = FIRST_LEVEL } = options;
  const { electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = options;
  const logger = new Logger(logging, 'cluster');
  const file = MemberFile.open(folder, cluster, level);
  const contact = new Contact(logger, now);
  const client = new EtcdClient(etcd, contact);
  const keys = new Keys(cluster);
  await joinCluster(client, keys, file, level, logger);
  const { member, bootCount, clusterUuid } = file.identity;
  await awaitEndOfOldMembers({ client, keys, self: member, leastLevel, logger });
  const transport = await openTransport(options.network, {
    clusterName: cluster,
    cluster: clusterUuid,
    self: { member, boot: bootCount, nonce: randomInt(2 ** 32) },
    key,
    secondKey: options.secondKey,
    electionTimeoutMs,
    warn: (message) => logger.warn(message),
  });
  const engine = new EtcdEngine({
    ...options,
    level,
    leastLevel,
    keepLogBytes: options.keepLogBytes ?? DEFAULT_LIMITS.keepLogBytes,
    replaceAfterMs: options.replaceAfterMs ?? DEFAULT_TIMING.replaceAfterMs,
    electionTimeoutMs,
    compactSeconds: etcd.compactSeconds,
    client,
    contact,
    keys,
    file,
    // Tables that never took over a received snapshot ask for the newest one again.
    snapshots: new SnapshotFiles(folder, NO_INDEX),
    transport,
    logger,
  });
  const server = new LogServer(engine, engine.status());
  await engine.start(server);
  takePrecedence();

  answerCalls<LogThreadCalls>(
    {
      opened: () => ({ identity: file.identity, memberPort: transport.port }),
      connect: (port) => server.connect(port),
      describe: (clientPort) => engine.describe(clientPort),
      shareRules: (rules) => engine.shareRules(rules),
    },
    async () => {
      server.drain();
      await engine.finish();
      server.close();
      await transport.close();
      client.close();
      await engine.saved();
      file.close();
    },
  );
}
