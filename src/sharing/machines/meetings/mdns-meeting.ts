import type { MdnsMessage } from '../../../net/discovery/mdns-socket.ts';
import { ANSWER_GAP_MS, type Roster } from '../../../peer/discovery/local/roster.ts';
import type { Network } from '../../../peer/discovery/network/network.ts';
import { encodeMachineNotice, parseMachineNotice, TOPIC } from './machine-notice.ts';
import type { Meeting } from './meeting.ts';
import { RollCall } from './roll-call.ts';

/**
 * A meeting by multicast DNS, which default firewalls admit. The question holds the port of the seeker's mailbox, and
 * each machine knocks there. Everybody receives an answer, so a machine sends one only if the seeker's firewall drops its
 * knock. The seeker then calls it, and both firewalls take the other side's datagrams for replies.
 */
export function mdnsMeeting(network: Network, roster: Roster): Meeting {
  const { mdns, scope } = network;
  let machine: { readonly port: number; readonly onSeeker: Parameters<Meeting['wait']>[1] } | undefined;
  let answeredAtMs = Number.NEGATIVE_INFINITY;

  const answer = (notice: MdnsMessage, port: number) => {
    if (scope.clock.now() - answeredAtMs < ANSWER_GAP_MS) return;
    answeredAtMs = scope.clock.now();
    notice.answer(encodeMachineNotice({ port }));
  };
  const asked = (notice: MdnsMessage) => {
    const question = parseMachineNotice(notice.data);
    if (!question?.port) return;
    const isMissed = question.missed.includes(mdns.sender);
    if (!machine) {
      if (isMissed) answer(notice, 0);
      return;
    }
    const knock = machine.onSeeker({ host: notice.host, port: question.port }, isMissed);
    if (knock === 'repeated' || (knock === 'first' && !question.prefersKnock)) answer(notice, machine.port);
  };
  // A busy machine first reads the call that may have arrived meanwhile.
  mdns.on(TOPIC, (notice) => notice.kind === 'question' && scope.soon(() => asked(notice)));

  return {
    member: mdns.sender,
    seek(port, onMachine) {
      let call: RollCall | undefined;
      const ask = (prefersKnock: boolean) => {
        call ??= new RollCall(network, roster, onMachine);
        mdns.ask(TOPIC, encodeMachineNotice({ port, prefersKnock, missed: call.missed }));
      };
      const rest = () => {
        call?.close();
        call = undefined;
      };
      return {
        get slownessMs() {
          return call?.slownessMs ?? 0;
        },
        get coverage() {
          return call?.isComplete ? 'complete' : 'open';
        },
        ask(isFirst) {
          if (isFirst) rest();
          ask(isFirst);
        },
        askAgain: () => ask(true),
        greeted: (process, member) => call?.greeted(process, member),
        rest,
      };
    },
    wait(port, onSeeker) {
      machine = { port, onSeeker };
      return () => {
        machine = undefined;
      };
    },
  };
}
