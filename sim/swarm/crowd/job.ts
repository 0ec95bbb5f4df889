import type { Delivery } from '../../../src/sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { PORT } from '../peer-process.ts';
import { NAME, SOURCE_PATH } from '../scenario/source.ts';
import type { Crowd } from './crowd.ts';
import type { Member } from './member.ts';

const USUAL_SPREAD_MS = 100;

/** A version of the file on its way to a crowd. */
export interface Job {
  readonly sha1: string;
  readonly pieceLength: number;
  readonly pieceCount: number;
  /** When the seeder had hashed it. */
  readonly startMs: number;
  /** Of `share --to` and `send`. */
  readonly delivery: Delivery | undefined;
}

/** Saves a version of the file on the seeder, and gives the commands of all users. */
export async function startJob(crowd: Crowd, bytes: Uint8Array): Promise<Job> {
  const { seeder, members } = crowd;
  const { job = 'torrent' } = crowd.options;
  const isUpdate = seeder.completedAtMs.size > 0;
  for (const member of members) member.askedAtMs = undefined;
  seeder.machine.disk.save(SOURCE_PATH, bytes);
  return await seeder.call(async (peer) => {
    const { sha1, delivery } = await publish(peer, crowd);
    const content = peer.content(sha1);
    if (job === 'torrent') askWithTorrent(crowd, content.torrent());
    if (job === 'get') askAll(crowd, (peer) => peer.get(NAME, { update: isUpdate }));
    if (job === 'follow' && !isUpdate) askAll(crowd, (peer) => peer.get(NAME, { follow: true }));
    return { sha1, delivery, ...content.layout!, startMs: seeder.completedAtMs.get(sha1) ?? crowd.world.now };
  });
}

async function publish(peer: LocalPeer, { members, options }: Crowd): Promise<Pick<Job, 'sha1' | 'delivery'>> {
  const to = members.map(({ machine }) => machine.name);
  if (options.job === 'send') {
    const sent = await peer.send(SOURCE_PATH, to);
    return { sha1: sent.sha1, delivery: sent };
  }
  const { sha1 } = await peer.share(SOURCE_PATH, { watch: options.job === 'follow' });
  return { sha1, delivery: options.job === 'share' ? await peer.offer(sha1, to) : undefined };
}

function askWithTorrent(crowd: Crowd, bytes: Uint8Array): void {
  const addresses = [crowd.seeder, ...crowd.members].map(({ machine }) => ({ host: machine.host, port: PORT }));
  askAll(crowd, (peer, at) => peer.get({ bytes, called: 'the torrent' }, { peers: addresses.slice(0, at + 1) }));
}

/** Gives a command on each member, in their order. */
function askAll({ world, members, options }: Crowd, command: (peer: LocalPeer, at: number) => Promise<unknown>): void {
  const { spreadMs = USUAL_SPREAD_MS } = options;
  const delaysMs = members.map(() => world.random.between(0, spreadMs)).sort((a, b) => a - b);
  for (const [at, member] of members.entries()) {
    member.process.after(delaysMs[at], () => {
      member.askedAtMs = world.now;
      member.spawn((peer) => command(peer, at));
    });
  }
}

/** Returns the share of the pieces that these members have between them. */
export function shareOf(members: readonly Member[], { sha1, pieceCount }: Job): number {
  const together = new Uint8Array(Math.ceil(pieceCount / 8));
  for (const member of members) {
    const pieces = member.pieces(sha1);
    for (let at = 0; at < pieces.length; at++) together[at] |= pieces[at];
  }
  let count = 0;
  for (let bits of together) for (; bits > 0; bits &= bits - 1) count++;
  return count / pieceCount;
}
