/** An instance with many published releases. */
import { page, program, route } from '../interfaces.ts';
import type { Group, Job, Rival } from '../job.ts';
import { ETCD_GET, ETCD_PUT, etcdList, startEtcd, startInstance, startNginx } from '../servers.ts';

const NEW_TORRENT = 'echo "$n" > "new-$n"; rm -f new.torrent; mktorrent -o new.torrent "new-$n"';
const POST_TORRENT = '-H "Content-Type: application/x-bittorrent" --data-binary @new.torrent';
const IS_PUBLISHED = '"/api/v1/torrents?name=new-$n" sha1';
const CATALOGUE = 'const catalogue = await library.openCatalogue({ url: env.URL });';

/** A path of its own for each round, because a peer hashes an unchanged path only once. */
function publishPath(what: string, input: string): Job {
  const rival: Rival = { name: 'mktorrent', run: 'mktorrent -o "$n.torrent" "new-$n"' };
  const before = `swarmkeeper peer --background; cp -r "$IN/${input}" "new-$n"`;
  return { name: `publish ${what}`, before, run: 'swarmkeeper publish "new-$n"', check: `has ${IS_PUBLISHED}`, rival };
}

const JOBS: readonly Job[] = [
  route('instance', 'GET /torrents/', 'says .iso'),
  route('instance', 'GET /torrents/feed.xml', 'says .iso'),
  route('instance', 'GET /torrents/$RELEASE.torrent', 'says 4:info'),
  route('instance', 'GET /api/v1/torrents?sort=name', 'says .iso'),
  route('instance', 'GET /api/v1/downloads.csv', 'says sha1'),
  { ...route('instance', 'POST /api/v1/torrents', `has ${IS_PUBLISHED}`, POST_TORRENT), before: NEW_TORRENT },
  page('instance', '/published', '.iso'),
  page('instance', '/torrents/', '.iso'),
  program(
    'catalogue.list',
    `${CATALOGUE} for await (const { name } of catalogue.list()) console.log(name)`,
    'lists "$RELEASES" .iso',
  ),
  {
    name: 'contents --published',
    run: 'swarmkeeper contents --published --limit 100000',
    check: 'lists "$RELEASES" .iso',
    rival: etcdList('RELEASES'),
  },
  { name: 'announce-urls', run: 'swarmkeeper announce-urls', check: 'says /announce', rival: ETCD_GET },
  {
    name: 'publish TORRENT',
    before: NEW_TORRENT,
    run: 'swarmkeeper publish new.torrent',
    check: `has ${IS_PUBLISHED}`,
    rival: ETCD_PUT,
  },
  {
    name: 'retire',
    before: `${NEW_TORRENT}; api POST /api/v1/torrents ${POST_TORRENT}`,
    run: 'swarmkeeper retire "new-$n"',
    check: `lacks ${IS_PUBLISHED}`,
    rival: ETCD_PUT,
  },
  {
    name: 'publish, many torrents',
    before: 'rm -rf more; cp -r "$IN/releases" more; LC_ALL=C sed -i "s/\\.iso/.$(printf %03d "$n")/" more/*',
    run: 'swarmkeeper publish more/* --json',
    check: `lists "$RELEASES" '"added"'`,
  },
  publishPath('FILE', 'film.mkv'),
  publishPath('FOLDER', 'tree'),
];

export const publishing: Group = {
  since: '0.9.0',
  async prepare(site, { counts }) {
    await startInstance(site);
    await startNginx(site);
    await startEtcd(site, counts.RELEASES);
    site.variables.RELEASE = await site.run('swarmkeeper publish "$IN"/releases/* --json | first sha1');
  },
  jobs: JOBS,
};
