/** A private tracker with many users, of whom some have a client. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { passkeyOf, range } from '../inputs.ts';
import { page, route } from '../interfaces.ts';
import type { Group, Job } from '../job.ts';
import { ETCD_GET, ETCD_PUT, etcdList, startEtcd, startInstance, startNginx } from '../servers.ts';

const USERS_PER_CLIENT = 5;
const ANNOUNCE = 'announce?peer_id=-qB5020-000000000000&port=1&left=1&uploaded=$n&downloaded=0&info_hash';
const USER = '/api/v1/users/new-$n';
const NEW_USER = '--json "{\\"users\\":[{\\"id\\":\\"new-$n\\",\\"passkey\\":\\"$(new_hash)\\"}]}"';
const WITH_CLIENT = `api POST /api/v1/users ${NEW_USER}; api GET "/$(new_hash)/${ANNOUNCE}=$ESCAPED"`;

/** A change of a user whom the round has made. */
function change(action: string, options: string, check: string): Job {
  const run = `swarmkeeper users ${action} "new-$n" ${options}`;
  return { name: `users ${action}`, before: WITH_CLIENT, run, check, rival: ETCD_PUT };
}

const JOBS: readonly Job[] = [
  {
    ...route('instance', `GET /$PASSKEY/${ANNOUNCE}=$ESCAPED`, 'says 5:peers'),
    name: 'instance GET /PASSKEY/announce',
  },
  route('instance', 'GET /api/v1/users', 'says member.0'),
  route('instance', 'GET /api/v1/users/member.0@example', 'says uploaded'),
  route('instance', 'GET /api/v1/users/member.0@example/clients', 'says qBittorrent'),
  route('instance', 'GET /api/v1/totals', 'says uploaded'),
  route('instance', 'GET /api/v1/clients', 'says qBittorrent'),
  route('instance', 'POST /api/v1/users', `has ${USER} hasPasskey`, NEW_USER),
  page('instance', '/users', 'member.0@example'),
  page('instance', '/users/member.0@example', 'qBittorrent'),
  { name: 'users list', run: 'swarmkeeper users list', check: 'lists "$USERS" @example', rival: etcdList('USERS') },
  { name: 'users show', run: 'swarmkeeper users show member.0@example', check: 'says qBittorrent', rival: ETCD_GET },
  { name: 'users add', run: 'swarmkeeper users add "new-$n"', check: `has ${USER} hasPasskey`, rival: ETCD_PUT },
  change('set', '--may-leech no', `has ${USER} '"mayLeech":false'`),
  change('rotate', '', `has "/$(new_hash)/${ANNOUNCE}=$ESCAPED" failure`),
  change('revoke', '', `has ${USER} '"hasPasskey":false'`),
  change('remove', '', `lacks ${USER} hasPasskey`),
  change('correct', '--content "$SWARM" --totals uploaded=4711', `has ${USER} '"uploaded":4711'`),
  change('remove-clients', '', `lacks ${USER}/clients qBittorrent`),
  { name: 'site', run: 'swarmkeeper site', check: 'says private', rival: ETCD_GET },
  {
    name: 'site --content',
    run: 'swarmkeeper site --content "$(new_hash)" --upload-factor 2',
    check: 'has /api/v1/site/contents "$(new_hash)"',
    rival: ETCD_PUT,
  },
  {
    name: 'users import',
    before: 'sed -E "2,\\$s/^member(.*),(.*),/round$n\\1,$n-\\2,/" "$IN/users.csv" > more.csv',
    run: 'swarmkeeper users import more.csv --json',
    check: 'says "\\"users\\":$USERS"',
  },
];

export const users: Group = {
  async prepare(site, { counts, contents }) {
    const hashOf = (i: number) => contents[i % contents.length].infoHash.toHex();
    const escaped = (i: number) => hashOf(i).replace(/../g, '%$&');
    await startInstance(site, '--private');
    await startNginx(site);
    await startEtcd(site, counts.USERS);
    await site.run('swarmkeeper users import "$IN/users.csv"');
    Object.assign(site.variables, { PASSKEY: passkeyOf(0), SWARM: hashOf(0), ESCAPED: escaped(0) });
    // User 0 seeds a tenth of the clients' contents, and every other client has a user of its own.
    const urls = range(Math.ceil(counts.USERS / USERS_PER_CLIENT)).map((i) => {
      return site.expand(`url = "$URL/${passkeyOf(i % 10 === 0 ? 0 : i)}/${ANNOUNCE}=${escaped(i)}"\n`);
    });
    writeFileSync(site.path('announces'), urls.join(''));
    const replies = await site.run('curl -fsS --parallel --parallel-immediate --config ../announces');
    assert.equal(replies.split('5:peers').length - 1, urls.length, 'some announces were refused');
  },
  jobs: JOBS,
};
