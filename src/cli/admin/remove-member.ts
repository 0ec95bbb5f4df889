import { removePatiently } from '../../api/patient-removal.ts';
import { type Cluster, ClusterSchema, type Member } from '../../api/schemas.ts';
import { warningsOf } from '../../api/warnings/cluster-warnings.ts';
import { nameOf, plainText } from '../../api/warnings/phrase.ts';
import { CommandError } from '../command-error.ts';
import { formatTracker } from '../options/option-values.ts';
import { askApi } from '../tracker-client/api-client.ts';
import { SHORT_ID } from '../tracker-client/cluster-lines.ts';
import { repeated } from '../tracker-client/repeated.ts';
import type { AdminAccess } from './admin-access.ts';

/** Longer than the master waits for the members to agree. */
const REMOVAL_MS = 15_000;

/**
 * Removes the member with this name or id, and returns it.
 * @throws {CommandError} NO_MAJORITY; MEMBER_ALIVE and MEMBER_NEEDED if the master refuses; as `findMember` and `askApi`
 */
export async function removeMember(access: AdminAccess, name: string): Promise<Member> {
  const { tracker } = access;
  const askCluster = () =>
    access.ask((adminToken) => askApi(tracker, '/api/v1/cluster', ClusterSchema, { adminToken }));
  const cluster = await askCluster();
  const member = findMember(cluster, name);
  const lost = warningsOf(cluster, formatTracker(tracker)).find(({ kind }) => kind === 'no-quorum');
  if (lost !== undefined) {
    throw new CommandError('NO_MAJORITY', `no instance can be removed without a master: ${plainText(lost.advice)}`);
  }
  const path = `/api/v1/cluster/members/${encodeURIComponent(member.id)}`;
  const remove = (adminToken: string | undefined) =>
    askApi(tracker, path, ClusterSchema, { method: 'DELETE', adminToken, timeoutMs: REMOVAL_MS });
  const isListed = async () => (await askCluster()).members.some(({ id }) => id === member.id);
  await removePatiently(member, async () => {
    try {
      await repeated(() => access.ask(remove));
    } catch (error) {
      // An earlier try with an unknown outcome may have removed it, or the cluster itself.
      if ((error as CommandError).code !== 'NOT_FOUND' || (await isListed())) throw error;
    }
  });
  return member;
}

/**
 * Finds a member by its name, or by its id as `members` shows it. A replacement often has the name of the dead member, so dead ones come first.
 * @throws {CommandError} NO_MEMBER, AMBIGUOUS
 */
export function findMember({ members }: Pick<Cluster, 'members'>, name: string): Member {
  const matching = members.filter(
    (each) => each.name === name || (name.length >= SHORT_ID && each.id.startsWith(name)),
  );
  const dead = matching.filter(({ alive }) => !alive);
  const found = dead.length > 0 ? dead : matching;
  if (found.length === 1) return found[0];
  if (found.length > 1) {
    const ids = found.map(({ id }) => id).join(', ');
    throw new CommandError('AMBIGUOUS', `${found.length} instances are called ${name}; give one of their IDs: ${ids}`);
  }
  const all = members.map(nameOf).join(', ');
  const hasUnnamed = members.some((each) => each.name === '');
  const hint = hasUnnamed ? '. Give the ID of an instance whose name is unknown' : '';
  throw new CommandError('NO_MEMBER', `no instance is called ${name}; the instances are ${all}${hint}`);
}
