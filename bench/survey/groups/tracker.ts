/** One open instance with many contents, one large swarm and a long allow-list. */
import { announceContents } from '../../../test/harness/announce-contents.ts';
import { UdpClient } from '../../../test/harness/udp-client.ts';
import { startOpentracker } from '../../rivals/opentracker.ts';
import { scratchFolder } from '../../runner/folders.ts';
import { type Inputs, range } from '../inputs.ts';
import { page, route } from '../interfaces.ts';
import type { Group, Job, Rival } from '../job.ts';
import {
  ETCD_GET,
  ETCD_PUT,
  etcdctl,
  etcdList,
  LISTENING,
  PORT,
  startEtcd,
  startInstance,
  startNginx,
} from '../servers.ts';

const IN_FLIGHT = 100;
const DENIED = '"/api/v1/admission?list=deny&sha1=$(new_hash)" "$(new_hash)"';
const ALLOWED = DENIED.replace('deny', 'allow');
const NEW_HASHES = '--json "{\\"sha1s\\":[\\"$(new_hash)\\"]}"';
const RESET_DENY_LIST = 'new_hash > one.txt; swarmkeeper admission import one.txt --list deny --replace';

const COMMANDS: readonly Job[] = [
  {
    name: 'tracker, with its data',
    on: 'lab',
    before: 'test -d data || swarmkeeper restore ../desk/first.backup --data data',
    run: 'swarmkeeper tracker --data data --json',
    ready: LISTENING,
    check: 'TOKEN= soon has "/api/v1/contents/$SWARM" "$SWARM"',
    rival: { name: 'etcd', on: 'lab', run: 'etcd --data-dir etcd', ready: 'ready to serve client requests' },
  },
  { name: 'status', run: 'swarmkeeper status', check: 'says master', rival: etcdctl('endpoint status') },
  { name: 'status --why', run: 'swarmkeeper status --why', check: 'says master', rival: etcdctl('endpoint health') },
  { name: 'events', run: 'swarmkeeper events', check: 'says master', rival: ETCD_GET, isFixed: true },
  {
    name: 'contents, of a tracker',
    run: 'swarmkeeper contents --limit "$CONTENTS"',
    check: 'lists "$CONTENTS" .mkv',
    rival: etcdList('CONTENTS'),
  },
  {
    name: 'backup',
    run: 'swarmkeeper backup "$n.backup" --json',
    check: `says '"complete":true'`,
    rival: etcdctl('snapshot save etcd.db'),
  },
  {
    name: 'restore',
    before: 'rm -rf restored',
    run: 'swarmkeeper restore first.backup --data restored --json',
    check: `says '"restored"'`,
    rival: { ...etcdctl('snapshot restore first.db --data-dir restored'), before: 'rm -rf restored' },
  },
  {
    name: 'admission show',
    since: '0.9.0',
    before: 'api PUT /api/v1/admission/mode --json \'{"mode":"allow"}\'',
    run: 'swarmkeeper admission show',
    check: 'says "$SWARM"; test "$(wc -l < "$OUT")" -gt "$HASHES"',
    rival: etcdList('HASHES'),
  },
  {
    name: 'admission mode',
    run: 'swarmkeeper admission mode allow',
    check: `has "/api/v1/admission?list=deny" '"mode":"allow"'`,
    rival: ETCD_PUT,
  },
  {
    name: 'admission networks',
    since: '0.9.0',
    run: 'swarmkeeper admission networks',
    check: 'says 127.0.0',
    rival: ETCD_GET,
  },
  {
    name: 'admission block',
    since: '0.9.0',
    run: 'swarmkeeper admission block "$(new_hash)"',
    check: `has ${DENIED}`,
    rival: ETCD_PUT,
  },
  {
    name: 'admission block NETWORK',
    since: '0.9.0',
    run: 'swarmkeeper admission block "2001:db8:$n::/48"',
    check: 'has /api/v1/admission/summary "2001:db8:$n::"',
    rival: ETCD_PUT,
  },
  {
    name: 'admission unblock',
    since: '0.9.0',
    before: `for list in allow deny; do api POST /api/v1/admission/$list ${NEW_HASHES}; done`,
    run: 'swarmkeeper admission unblock "$(new_hash)"',
    check: `lacks ${DENIED}`,
    rival: ETCD_PUT,
  },
  {
    name: 'admission remove',
    since: '0.9.0',
    before: `api POST /api/v1/admission/allow ${NEW_HASHES}`,
    run: 'swarmkeeper admission remove "$(new_hash)"',
    check: `lacks ${ALLOWED}`,
    rival: ETCD_PUT,
  },
  {
    name: 'admission import',
    before: RESET_DENY_LIST,
    run: 'swarmkeeper admission import strangers.txt --list deny --json',
    check: 'says "\\"added\\":$HASHES"',
  },
];

const ANNOUNCE = '/announce?info_hash=$ESCAPED&peer_id=-SB0001-000000000000&port=1&left=1&compact=1';

const ROUTES: readonly Job[] = [
  {
    ...route('instance', `GET ${ANNOUNCE}`, 'says 5:peers'),
    name: 'instance GET /announce',
    rival: opentracker(ANNOUNCE),
  },
  {
    ...route('instance', 'GET /scrape?info_hash=$ESCAPED', 'says 8:complete'),
    rival: opentracker('/scrape?info_hash=$ESCAPED'),
  },
  route('instance', 'GET /readyz', 'says ok'),
  route('instance', 'GET /metrics', 'says swarmkeeper_'),
  route('instance', 'GET /stats?mode=everything', 'says torrents'),
  route('instance', 'GET /api/v1/openapi.json', 'says paths'),
  route('instance', 'GET /api/v1/cluster', 'says master'),
  route('instance', 'GET /api/v1/cluster/activity', 'says members'),
  route('instance', 'GET /api/v1/cluster/agreement', 'says members'),
  route('instance', 'GET /api/v1/settings', 'says version'),
  route('instance', 'GET /api/v1/contents', 'says .mkv'),
  route('instance', 'GET /api/v1/contents?sort=name', 'says .mkv'),
  route('instance', 'GET /api/v1/contents?sort=seeders&order=desc', 'says .mkv'),
  route('instance', 'GET /api/v1/contents?search=bung', 'says Übung'),
  route('instance', 'GET /api/v1/contents/$SWARM', 'says 127.0.0.1'),
  route('instance', 'GET /api/v1/tables/PEER_INFO', 'says 127.0.0.1'),
  route('instance', 'GET /api/v1/tables/CONTENTS?sha1=$SWARM', 'says "$SWARM"'),
  route('instance', 'GET /api/v1/admission?list=allow', 'lists 100 ,'),
  { ...route('instance', 'GET /api/v1/admission/busiest-networks', 'says 127.0.0'), since: '0.9.0' },
  route('instance', 'POST /api/v1/admission/allow', `has ${ALLOWED}`, NEW_HASHES),
  route('instance', 'GET /api/v1/backup', 'test "$(wc -c < "$OUT")" -gt "$((HASHES * 20))"'),
];

const PAGES: readonly Job[] = [
  page('instance', '/', 'Announce URLs'),
  page('instance', '/contents', '.mkv'),
  page('instance', '/contents/$SWARM', '127.0.0.1:'),
  page('instance', '/tables', '127.0.0.1'),
  page('instance', '/settings', 'desk'),
];

export const tracker: Group = {
  async prepare(site, inputs) {
    const { counts, contents } = inputs;
    const hashes = contents.map(({ infoHash }) => infoHash.toHex());
    await Promise.all([startInstance(site), startNginx(site), startEtcd(site, counts.CONTENTS + counts.HASHES)]);
    const rival = await startOpentracker(scratchFolder(), hashes);
    site.resources.defer(() => rival.stop());
    site.variables.OPENTRACKER = `http://127.0.0.1:${rival.port}`;
    site.variables.SWARM = hashes[0];
    site.variables.ESCAPED = hashes[0].replace(/../g, '%$&');
    for (const port of [PORT, rival.port]) await fill(port, inputs);
    await site.run(
      'swarmkeeper admission import "$IN/hashes.txt"; sed "s/^..../ffff/" "$IN/hashes.txt" > strangers.txt',
    );
    await site.run('swarmkeeper backup first.backup; etcdctl snapshot save first.db');
    await site.run('etcdctl snapshot restore ../desk/first.db --data-dir etcd', 'lab');
  },
  jobs: [...ROUTES, ...PAGES, ...COMMANDS],
};

async function fill(port: number, { counts, contents }: Inputs): Promise<void> {
  await announceContents(port, contents);
  await using client = await UdpClient.open('127.0.0.1', port);
  const [{ infoHash }] = contents;
  await client.connect();
  for (let first = 0; first < counts.PEERS; first += IN_FLIGHT) {
    const peers = range(counts.PEERS).slice(first, first + IN_FLIGHT);
    const idOf = (peer: number) => Buffer.from(`-SB0001-${peer}`.padEnd(20, '-'));
    await Promise.all(
      peers.map((peer) => client.announce({ infoHash, peerId: idOf(peer), port: 10_000 + peer, numWant: 0 })),
    );
    client.received.length = 0;
  }
}

function opentracker(path: string): Rival {
  return { name: 'opentracker', run: `curl -fsS "$OPENTRACKER${path}"`, check: 'says 8:complete' };
}
