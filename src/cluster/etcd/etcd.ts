import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { LogOptions } from '../engine/log-options.ts';
import { RunningLog } from '../engine/running-log.ts';
import type { EtcdAccess } from './etcd-client.ts';

export type { EtcdAccess, EtcdLogin } from './etcd-client.ts';

export interface EtcdLogOptions extends LogOptions {
  readonly etcd: EtcdAccess;
}

/**
 * Starts the log of a cluster member in etcd. Resolves when etcd has responded and the instance listens on the network. Until then it keeps
 * trying, and logs why.
 *
 *     const etcd = { urls: ['http://127.0.0.1:2379'] };
 *     const network = { transport: 'lan', host: '127.0.0.1', port: 0 } as const;
 *     const log = await startEtcdLog({ etcd, folder: 'data', cluster: 'default', name: 'a', network, clientPort: 6969 });
 *     const client = await LogClient.connect(log.connect());
 *     client.subscribe(0n, { apply, restore, snapshot });
 *
 * @throws {StorageError} if the folder cannot be used, or belongs to another cluster or engine
 * @throws {LogFailedError} if a living member is too old, see `LogOptions.leastLevel`
 * @throws {TransportError} if the network cannot be used
 */
export function startEtcdLog(options: EtcdLogOptions): Promise<RunningLog> {
  return RunningLog.start(workerUrl('./etcd-thread', import.meta.url), options);
}
