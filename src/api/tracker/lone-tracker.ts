import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { startTracker } from '../../tracker/start-tracker.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { newToken } from '../access/tokens.ts';
import { startingRules } from './access/cluster-rules.ts';
import { API_DEFAULTS } from './api-settings.ts';
import { type Api, startApi } from './server.ts';

const HOST = '127.0.0.1';
/** Not the usual port, so that real clusters on this machine do not report these instances as strangers. */
const MEMBER_GROUP = { host: '239.255.77.70', port: 6972 };
const LOOK_MS = 20;

export interface LoneTracker extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  readonly url: string;
  readonly adminToken: string;
  close(): Promise<void>;
}

/**
 * Starts a cluster of one instance with its API, on loopback and with temporary data. Resolves once it answers announces.
 * @param port 0 picks a free one
 * @throws as `startTracker`
 */
export async function startLoneTracker(port: number): Promise<LoneTracker> {
  const dataDir = await mkdtemp(join(tmpdir(), 'swarmkeeper-tracker-'));
  const adminToken = newToken();
  let tracker: Tracker | undefined;
  let api: Api | undefined;
  let closed: Promise<void> | undefined;
  const stop = async () => {
    try {
      await api?.close();
      await tracker?.close();
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  };
  const close = () => (closed ??= stop());
  try {
    tracker = await startTracker({
      ...DEFAULTS,
      member: {
        ...DEFAULTS.member,
        // Instances join only a cluster of their own name.
        cluster: `lone-${randomBytes(8).toString('hex')}`,
        name: 'lone',
        folder: dataDir,
        rules: startingRules({}, adminToken, dataDir),
        network: { transport: 'lan', host: HOST, port: 0, group: MEMBER_GROUP },
      },
      listening: { ...DEFAULTS.listening, hosts: [HOST], port },
    });
    api = await startApi(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT) });
    while (tracker.obstacle()) {
      const failure = await Promise.race([tracker.stopped, sleep(LOOK_MS)]);
      if (failure) throw failure;
    }
  } catch (error) {
    // The first error says more.
    await close().catch(() => {});
    throw error;
  }
  const { clientPort } = tracker;
  const url = `http://${HOST}:${clientPort}/`;
  return { host: HOST, port: clientPort, url, adminToken, close, [Symbol.asyncDispose]: close };
}
