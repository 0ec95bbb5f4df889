import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { ANSWER_GAP_MS } from '../local/roster.ts';
import { MAX_MACHINES } from '../machine-ids.ts';
import type { Meeting } from './meeting.ts';

const TOPIC = 'machines';
/** A later first answer has passed an access point. */
const PROMPT_MS = 250;
/**
 * An access point also holds and loses the ARP requests that come before a call, and they are repeated only once a
 * second.
 */
const WIRELESS_MS = 1_500;

/**
 * A meeting by multicast DNS, which default firewalls admit. The question and the answer each hold the port of a
 * mailbox in two bytes. Each side then sends to the other's mailbox, so that both firewalls take the other's datagrams
 * for replies.
 */
export function mdnsMeeting(mdns: Pick<MdnsSocket, 'on' | 'ask'>, clock: Clock): Meeting {
  return {
    seek(port, onMachine) {
      let stopListening: (() => void) | undefined;
      let slownessMs = 0;
      const listen = () => {
        const sinceMs = clock.now();
        const prompt = new RecentMap<string, true>(MAX_MACHINES);
        slownessMs = 0;
        return mdns.on(TOPIC, ({ kind, data, host, sender }) => {
          if (kind !== 'answer' || portOf(data) === 0) return;
          if (clock.now() - sinceMs < PROMPT_MS) prompt.set(sender, true);
          else if (!prompt.has(sender)) slownessMs = WIRELESS_MS;
          onMachine({ host, port: portOf(data) });
        });
      };
      const ask = () => {
        stopListening ??= listen();
        mdns.ask(TOPIC, bytesOf(port));
      };
      return {
        get slownessMs() {
          return slownessMs;
        },
        ask,
        askAgain: ask,
        rest() {
          stopListening?.();
          stopListening = undefined;
        },
      };
    },
    wait(port, onSeeker) {
      let answeredAtMs = Number.NEGATIVE_INFINITY;
      return mdns.on(TOPIC, ({ kind, data, host, answer }) => {
        const theirs = portOf(data);
        if (kind !== 'question' || theirs === 0 || !onSeeker({ host, port: theirs })) return;
        if (clock.now() - answeredAtMs < ANSWER_GAP_MS) return;
        answeredAtMs = clock.now();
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
