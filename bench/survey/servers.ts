/** Set-ups that several groups share. */
import assert from 'node:assert/strict';
import { EtcdNodes } from '../../test/harness/etcd-nodes.ts';
import { startFileServer } from '../rivals/nginx.ts';
import { type Counts, range } from './inputs.ts';
import type { Rival } from './job.ts';
import type { Site } from './site.ts';

export const PORT = 6969;
export const LISTENING = '"listening"';
/** etcd's limit for one transaction. */
const PUTS_AT_ONCE = 128;
const WRITERS = 8;

/** Starts one instance on `desk`, and sets `$URL` and `$TOKEN`. Releases before 0.9.0 have no token. */
export async function startInstance(site: Site, options = ''): Promise<void> {
  await site.start(`swarmkeeper tracker --data instance --json ${options}`, LISTENING);
  site.variables.URL = `http://127.0.0.1:${PORT}`;
  site.variables.TOKEN = await site.run('cat instance/operator.token 2> /dev/null || true');
}

/** Serves `$WWW` at `$NGINX`. */
export async function startNginx(site: Site): Promise<void> {
  const nginx = await startFileServer(site.variables.WWW);
  site.resources.defer(() => nginx.stop());
  site.variables.NGINX = `http://127.0.0.1:${nginx.port}`;
}

/** Starts an etcd with this many keys of 100 bytes, where `etcdctl` finds it. */
export async function startEtcd(site: Site, keys: number, count = 1): Promise<void> {
  const etcd = await EtcdNodes.start({ count });
  site.resources.defer(() => etcd.close());
  site.variables.ETCDCTL_ENDPOINTS = etcd.urls.join();
  const leader = await etcd.leader();
  const value = btoa('v'.repeat(100));
  const batches = range(Math.ceil(keys / PUTS_AT_ONCE)).values();
  const putBatches = async () => {
    for (const batch of batches) {
      const success = range(PUTS_AT_ONCE).map((i) => ({ requestPut: { key: btoa(`key/${batch}/${i}`), value } }));
      assert.ok(await leader.call('kv/txn', { success }), 'etcd refused the keys');
    }
  };
  await Promise.all(range(WRITERS).map(putBatches));
}

export function etcdctl(args: string): Rival {
  return { name: 'etcdctl', run: `etcdctl ${args}` };
}

/** Lists as many keys as the job lists records. */
export function etcdList(count: keyof Counts): Rival {
  return etcdctl(`get --prefix key/ --limit "$${count}"`);
}

export const ETCD_PUT = etcdctl('put "change-$n" value');
export const ETCD_GET = etcdctl('get key/0/0');
