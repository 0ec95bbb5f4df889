import type { Peer } from '../control/peer.ts';
import { mdnsMeeting } from './mdns-meeting.ts';
import type { Meeting } from './meeting.ts';
import { trackerMeeting } from './tracker-meeting.ts';

/** Returns all places where a peer finds machines and is found, besides the multicast group for offers. */
export function meetingsOf({ mdns, requester }: Pick<Peer, 'mdns' | 'requester'>): Meeting[] {
  return [...(mdns ? [mdnsMeeting(mdns)] : []), trackerMeeting(requester)];
}
