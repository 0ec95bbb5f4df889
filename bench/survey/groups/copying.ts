/** Copying between machines, without a tracker. `lab` shares and receives, and has the key of `desk`. */
import { writeFileSync } from 'node:fs';
import { program } from '../interfaces.ts';
import type { Group, Job, Rival } from '../job.ts';
import { LISTENING, startNginx } from '../servers.ts';

const INPUTS = { FILE: 'film.mkv', FOLDER: 'tree' } as const;
const OPEN_PEER = 'await using peer = await library.openPeer({ key: env.KEY });';
const FIRST_COPIES = 'cp -r "$IN/tree" work; swarmkeeper send work --to lab --update; rsync -a work "$LAB::copies"';

function rsync(args: string): Rival {
  return { name: 'rsync', run: `rsync -a ${args}` };
}

function jobsFor([what, input]: [string, string]): Job[] {
  const empty = 'rm -rf copy';
  const isCopied = `same "$IN/${input}" "copy/${input}"`;
  const pull: Rival = { ...rsync(`"$LAB::inputs/${input}" copy/`), before: empty };
  return [
    {
      name: `share ${what}`,
      // Without the data of earlier rounds, it has to hash.
      run: `swarmkeeper share "$IN/${input}" --data "data-$n" --json`,
      ready: '"seeding"',
      check: 'test -s "data-$n"/torrents/*.torrent',
      rival: { name: 'mktorrent', run: `mktorrent -o "$n.torrent" "$IN/${input}"` },
    },
    {
      name: `get ${what} by name`,
      before: empty,
      run: `swarmkeeper get ${input} -o copy --no-seed`,
      check: isCopied,
      rival: pull,
    },
    {
      name: `send ${what}`,
      before: `mkdir "$n"; cp -r "$IN/${input}" "$n/sent-$n"`,
      run: 'swarmkeeper send "$n/sent-$n" --to lab',
      check: `same "$IN/${input}" "$(find ../lab/Downloads -maxdepth 2 -name "sent-$n")"`,
      rival: rsync('"$n/sent-$n" "$LAB::copies"'),
    },
  ];
}

const JOBS: readonly Job[] = [
  { name: 'contents, without a tracker', run: 'swarmkeeper contents', check: 'says film.mkv', isFixed: true },
  { name: 'machines', run: 'swarmkeeper machines', check: 'says lab', isFixed: true },
  {
    name: 'share --dry-run',
    run: 'swarmkeeper share "$IN/tree" --dry-run',
    check: 'says tree',
    rival: rsync('-nv "$IN/tree" nowhere'),
  },
  {
    name: 'get URL',
    before: 'rm -rf copy',
    run: 'swarmkeeper get "$NGINX/film.mkv" -o copy --no-seed',
    check: 'same "$IN/film.mkv" copy/film.mkv',
    rival: { name: 'curl', run: 'curl -fsS "$NGINX/film.mkv" -o "copy/by-curl"' },
  },
  ...Object.entries(INPUTS).flatMap(jobsFor),
  {
    name: 'send --update, one file changed',
    before: `test -d work || { ${FIRST_COPIES}; }; echo "$n" >> work/notes.txt`,
    run: 'swarmkeeper send work --to lab --update',
    check: 'same work "$(find ../lab/Downloads -maxdepth 2 -name work)"',
    rival: { ...rsync('work "$LAB::copies"'), check: 'same work/notes.txt ../lab/copies/work/notes.txt' },
  },
  {
    ...program(
      'peer.get',
      `${OPEN_PEER} await (await peer.get("film.mkv", { folder: "copy" })).completed()`,
      'same "$IN/film.mkv" copy/film.mkv',
    ),
    before: 'rm -rf copy',
    rival: rsync('"$LAB::inputs/film.mkv" copy/by-rsync'),
  },
  {
    ...program(
      'peer.send',
      `${OPEN_PEER} await (await peer.send("sent-" + env.n, ["lab"])).completed()`,
      'same "sent-$n" "$(find ../lab/Downloads -maxdepth 2 -name "sent-$n")"',
    ),
    before: 'cp "$IN/film.mkv" "sent-$n"',
    rival: rsync('"sent-$n" "$LAB::copies"'),
  },
  {
    ...program('peer.share', `${OPEN_PEER} console.log((await peer.share(env.IN + "/tree")).magnet)`, 'says magnet:'),
    rival: { name: 'mktorrent', run: 'mktorrent -o "$n.torrent" "$IN/tree"' },
  },
];

export const copying: Group = {
  async prepare(site, { folder }) {
    site.variables.KEY = await site.run('swarmkeeper keygen --out ../room.key > /dev/null; cat ../room.key');
    await Promise.all([
      site.run('swarmkeeper key ../room.key'),
      site.run('swarmkeeper key ../room.key; mkdir copies Downloads', 'lab'),
    ]);
    const settings = ['reverse lookup = no', 'uid = root', 'gid = root', 'read only = no'];
    const modules = ['[inputs]', `path = ${folder}`, '[copies]', `path = ${site.path('lab/copies')}`];
    writeFileSync(site.path('rsync.conf'), [...settings, ...modules].join('\n'));
    await site.run('rsync --daemon --config ../rsync.conf < /dev/null &> /dev/null', 'lab');
    await site.start('swarmkeeper peer --json', LISTENING, 'lab');
    await site.run('swarmkeeper share "$IN/film.mkv" "$IN/tree" --background', 'lab');
    await site.run('ln "$IN/film.mkv" "$WWW"');
    await startNginx(site);
  },
  jobs: JOBS,
};
