import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { MACHINES_SWARM } from '../../../bittorrent/machines-swarm.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isLoopback } from '../../../net/address.ts';
import { newPeerId } from '../../../peer/base/new-peer-id.ts';
import type { Announcing } from '../../../peer/discovery/announcement.ts';
import type { Network } from '../../../peer/discovery/network/network.ts';
import type { PeerInfoRequester } from '../../../peer/discovery/peer-info-requester.ts';
import { ignoreTrackerError } from '../../../peer/discovery/trackers/tracker-error.ts';
import type { Meeting } from './meeting.ts';

/**
 * How often a machine asks the tracker whether anybody seeks machines. That is one small datagram, and changes nothing
 * there.
 */
const POLL_MS = 2_000;
/** As many as a tracker gives. */
const WANTED = 200;

type Requester = Pick<PeerInfoRequester, 'tracker' | 'expectedForMs' | 'answersNow' | 'locate' | 'announce' | 'count'>;

/**
 * A meeting in a swarm of the cluster, for networks without multicast and for other networks. Seekers are its leechers.
 * Machines join as seeders while it has a leecher, so an idle network leaves nothing in the tracker. A tracker on
 * loopback knows no other machine.
 */
export function trackerMeeting(requester: Requester, { scope, settings }: Network): Meeting {
  const infoHash = parseInfoHash(MACHINES_SWARM);
  const isUseful = () => requester.tracker !== undefined && !isLoopback(requester.tracker.host);
  const member = (port: number, left: number, onPeer: (peer: PeerEndpoint) => void) => {
    let announcing: Announcing | undefined;
    return {
      ask() {
        announcing?.changed();
        const progress = () => ({ uploaded: 0, downloaded: 0, left });
        // A new id each time, because the last `stopped` may still be under way.
        announcing ??= requester.announce(
          { infoHash, peerId: newPeerId(scope.random), port, numWant: WANTED, progress },
          { peers: (peers) => peers.forEach((peer) => void onPeer(peer)) },
        );
      },
      leave() {
        void announcing?.stop();
        announcing = undefined;
      },
    };
  };
  return {
    seek(port, onMachine) {
      const { ask, leave } = member(port, 1, onMachine);
      let isWanted = false;
      let isLocating = false;
      /** True once a tracker has had its time to answer, and none has. */
      let isAlone = false;
      const rest = () => {
        isWanted = false;
        leave();
      };
      const locate = async () => {
        isLocating = true;
        isAlone = !(await requester.answersNow(requester.expectedForMs).catch(ignoreTrackerError));
        // Without a tracker, the next `ask` looks again.
        await requester.locate().catch(ignoreTrackerError);
        isLocating = false;
        if (isWanted && isUseful()) ask();
      };
      return {
        get slownessMs() {
          return isUseful() ? POLL_MS : 0;
        },
        get coverage() {
          // No machine is listed before it has looked for seekers, so a tracker never knows who is missing.
          if (requester.tracker) return isUseful() ? 'open' : 'unused';
          const isExpected = settings.instances !== undefined || requester.expectedForMs !== 0;
          return isAlone && !isExpected ? 'unused' : 'open';
        },
        ask() {
          isWanted = true;
          if (isUseful()) ask();
          else if (requester.tracker === undefined && !isLocating) scope.spawn(locate);
        },
        rest,
      };
    },
    wait(port, onSeeker) {
      const { ask, leave } = member(port, 0, onSeeker);
      const waiting = scope.child();
      waiting.spawn(async (signal) => {
        for (;;) {
          await waiting.sleep(POLL_MS);
          if (!isUseful()) continue;
          const counts = await requester.count({ infoHash }, signal).catch(ignoreTrackerError);
          signal.throwIfAborted();
          if (counts?.leechers) ask();
          else leave();
        }
      });
      return () => {
        void waiting.close();
        leave();
      };
    },
  };
}
