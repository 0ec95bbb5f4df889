/** Downloads through a tracker on `lab`, which also seeds. */
import type { Group, Job } from '../job.ts';
import { LISTENING } from '../servers.ts';

const ARIA2 = 'aria2c --seed-time=0 --enable-dht=false --file-allocation=none --quiet -d copy';

function download(name: string, input: string, source: string): Job {
  const before = 'rm -rf copy';
  const check = `same "$IN/${input}" "copy/${input}"`;
  const rival = { name: 'aria2', before, run: `${ARIA2} ${source}`, check };
  return { name, before, run: `swarmkeeper get ${source} -o copy --no-seed`, check, rival };
}

export const torrents: Group = {
  async prepare(site) {
    await site.run('swarmkeeper keygen --out cluster.key', 'lab');
    await site.start('swarmkeeper tracker --host "$LAB" --key-file cluster.key --json', LISTENING, 'lab');
    site.variables.URL = site.expand('http://$LAB:6969');
    for (const input of ['film.mkv', 'tree']) {
      const share = `swarmkeeper share "$IN/${input}" --torrents ../torrents/${input} --announce "$URL/announce" --json`;
      await site.start(share, '"seeding"', 'lab');
      await site.run(`soon has /api/v1/contents ${input}`);
    }
  },
  jobs: [
    download('get TORRENT of a file', 'film.mkv', '../torrents/film.mkv/*'),
    download('get TORRENT of a folder', 'tree', '../torrents/tree/*'),
    {
      name: 'get --dry-run',
      since: '0.9.0',
      run: 'swarmkeeper get ../torrents/tree/* --dry-run -o "$IN"',
      check: 'says tree',
      rival: { name: 'mktorrent', run: 'mktorrent -o "$n.torrent" "$IN/tree"' },
    },
  ],
};
