/** A running peer with many items, a large folder and a large file. */
import { page, program, route } from '../interfaces.ts';
import type { Group, Job } from '../job.ts';
import { LISTENING, startNginx } from '../servers.ts';
import type { Site, Timing } from '../site.ts';

const CONTENTS = '/api/v1/contents';
const START = 'swarmkeeper peer --background';
const SHARE_NEW = `echo "$n" > "new-$n"; api POST /api/v1/shares --json "{\\"path\\":\\"$HOME/new-$n\\"}"`;
const UPLOAD = '-H "Content-Type: application/octet-stream" -T "$IN/film.mkv"';
const IS_SHARED = `soon has ${CONTENTS} "new-$n"`;
const IS_PAUSED = `${CONTENTS}/$TREE '"state":"paused"'`;
const PAUSE = `api POST "${CONTENTS}/$TREE/pause"`;
const RESUME = `api POST "${CONTENTS}/$TREE/resume"; soon has ${CONTENTS}/$TREE '"state":"seeding"'`;

const ROUTES: readonly Job[] = [
  route('peer', 'GET /api/v1/peer', 'says machine'),
  route('peer', `GET ${CONTENTS}`, 'lists "$ITEMS" .item'),
  route('peer', `GET ${CONTENTS}/$TREE`, 'says seeding'),
  route('peer', `GET ${CONTENTS}/$TREE/files`, 'says .dat'),
  route('peer', `GET ${CONTENTS}/$TREE/folder?path=tree/camera`, 'says .dat'),
  route('peer', `GET ${CONTENTS}/$TREE/torrent`, 'says 4:info'),
  route('peer', `GET ${CONTENTS}/$FILM/pieces`, 'says pieceCount'),
  route('peer', `GET ${CONTENTS}/$FILM/data/film.mkv`, 'same "$OUT" "$IN/film.mkv"'),
  route('peer', 'GET /api/v1/cluster/contents', 'says .item'),
  route('peer', 'GET /api/v1/machines', 'says laptop'),
  route('peer', 'GET /api/v1/room', 'says machines'),
  route('peer', 'GET /api/v1/transfer', 'says samples'),
  route('peer', 'GET /api/v1/disk?path=$IN/tree/camera', 'says .dat'),
  route('peer', 'POST /api/v1/previews', 'says notes.txt', '--json "{\\"share\\":\\"$IN/tree\\",\\"withTree\\":true}"'),
  { ...route('peer', 'POST /api/v1/shares', IS_SHARED), run: SHARE_NEW },
  {
    ...route('peer', 'POST /api/v1/uploads?name=new-$n', IS_SHARED, UPLOAD),
    // The same bytes go the other way, because this nginx takes no uploads.
    rival: { name: 'nginx', before: 'ln -sf "$IN/film.mkv" "$WWW"', run: 'curl -fsS "$NGINX/film.mkv"' },
  },
];

const PAGES: readonly Job[] = [
  page('peer', '/', 'film.mkv'),
  page('peer', '/downloads/$TREE', 'notes.txt'),
  page('peer', '/contents', '.item'),
  page('peer', '/contents/$REMOTE', 'remote.txt'),
  page('peer', '/share', 'Choose'),
  page('peer', '/transfer', 'Uploaded'),
  page('peer', '/settings', 'Labels'),
];

const COMMANDS: readonly Job[] = [
  program(
    'connectPeer, list',
    'await using peer = await library.connectPeer(); for (const { name } of await peer.list()) console.log(name)',
    'lists "$ITEMS" .item',
  ),
  { name: 'list', run: 'swarmkeeper list --all', check: 'lists "$ITEMS" .item' },
  { name: 'status --peer-only', run: 'swarmkeeper status --peer-only', check: 'says 7070' },
  { name: 'pause', run: 'swarmkeeper pause tree', check: `has ${IS_PAUSED}; ${RESUME}` },
  { name: 'resume', before: PAUSE, run: 'swarmkeeper resume tree', check: `lacks ${IS_PAUSED}` },
  {
    name: 'share --background',
    before: 'echo "$n" > "new-$n"',
    run: 'swarmkeeper share "new-$n" --background',
    check: IS_SHARED,
  },
  {
    name: 'remove',
    before: `${SHARE_NEW}; ${IS_SHARED}`,
    run: 'swarmkeeper remove "new-$n"',
    check: `lacks ${CONTENTS} "new-$n"`,
  },
  { name: 'accept', run: acceptOffer, isFixed: true },
  { name: 'stop', run: 'swarmkeeper stop --json', check: `says '"wasRunning":true'; ${START}` },
  { name: 'peer --background', before: 'swarmkeeper stop', run: START, check: `soon has ${CONTENTS} film.mkv` },
  // It comes last, because it leaves no peer running.
  {
    name: 'peer',
    before: 'swarmkeeper stop',
    run: 'swarmkeeper peer --json',
    ready: LISTENING,
    check: `soon has ${CONTENTS} film.mkv`,
  },
];

export const peer: Group = {
  async prepare(site) {
    const remote = 'mkdir remote; echo text > remote/remote.txt; swarmkeeper share remote --background --json';
    site.variables.URL = 'http://127.0.0.1:7070';
    site.variables.REMOTE = await site.run(`${remote} | first sha1`, 'laptop');
    await site.run(`${START}; swarmkeeper share "$IN"/items/* --background`);
    site.variables.TREE = await site.run('swarmkeeper share "$IN/tree" --background --json | first sha1');
    site.variables.FILM = await site.run('swarmkeeper share "$IN/film.mkv" --background --json | first sha1');
    await startNginx(site);
  },
  jobs: [...ROUTES, ...PAGES, ...COMMANDS],
};

/** The machines have no key, so the offer waits. */
async function acceptOffer(site: Site): Promise<Timing> {
  await site.run('echo "$n" > "offer-$n"; swarmkeeper share "offer-$n" --to desk --background', 'laptop');
  await site.run('soon has /api/v1/offers "offer-$n"');
  const timing = await site.time('swarmkeeper accept "offer-$n" -o accepted');
  await site.run('soon same "../laptop/offer-$n" "accepted/offer-$n"');
  return timing;
}
