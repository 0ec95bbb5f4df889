import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Meeting } from './meeting.ts';

const TOPIC = 'machines';
/** Every seeker hears every answer, so one is enough for all that ask within this time. */
const LEAST_ANSWER_GAP_MS = 500;

/**
 * A meeting by multicast DNS, which default firewalls admit. The question and the answer each hold the port of a mailbox in two bytes.
 * Each side then sends to the other's mailbox, so that both firewalls take the other's datagrams for replies.
 */
export function mdnsMeeting(mdns: Pick<MdnsSocket, 'on' | 'ask'>): Meeting {
  return {
    seek(port, onMachine) {
      let stopListening = () => {};
      const ask = () => {
        stopListening();
        stopListening = mdns.on(TOPIC, ({ kind, data, host }) => {
          if (kind === 'answer' && portOf(data) > 0) onMachine({ host, port: portOf(data) });
        });
        mdns.ask(TOPIC, bytesOf(port));
      };
      return { slownessMs: 0, ask, rest: () => stopListening() };
    },
    wait(port, onSeeker) {
      let answeredAtMs = Number.NEGATIVE_INFINITY;
      return mdns.on(TOPIC, ({ kind, data, host, answer }) => {
        const theirs = portOf(data);
        if (kind !== 'question' || theirs === 0 || !onSeeker({ host, port: theirs })) return;
        if (performance.now() - answeredAtMs < LEAST_ANSWER_GAP_MS) return;
        answeredAtMs = performance.now();
        answer(bytesOf(port));
      });
    },
  };
}

function bytesOf(port: number): Uint8Array {
  return Uint8Array.of(port >> 8, port & 0xff);
}

/** Returns 0 if there is none. Later releases may append more bytes. */
function portOf(data: Uint8Array): number {
  return data.length < 2 ? 0 : (data[0] << 8) | data[1];
}
