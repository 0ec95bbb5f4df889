import type { MdnsSocket } from '../../net/discovery/mdns-socket.ts';
import type { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import { mdnsMeeting } from './mdns-meeting.ts';
import type { Meeting } from './meeting.ts';
import { trackerMeeting } from './tracker-meeting.ts';

interface MeetingPeer {
  /** Undefined without local discovery. */
  readonly mdns: MdnsSocket | undefined;
  readonly requester: PeerInfoRequester;
}

/** Returns all places where a peer finds machines and is found, besides the multicast group for offers. */
export function meetingsOf({ mdns, requester }: MeetingPeer): Meeting[] {
  return [...(mdns ? [mdnsMeeting(mdns)] : []), trackerMeeting(requester)];
}
