// A command with --background waits a moment for its machines, so that it can name a mistyped one.

import { shownName } from '../../../runtime/text/visible-text.ts';
import type { Delivery, MachineStatus } from '../../../sharing/base/peer-control.ts';
import { isCalled } from '../../../sharing/machines/targets.ts';
import { NotEverywhereError } from '../../../sharing/send/deliveries/delivery-wait.ts';
import { isRemembered } from '../../../sharing/send/deliveries/is-remembered.ts';
import { CommandError } from '../../command-error.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { stateText } from './machine-lines.ts';

/** The peer knows by then why a target is silent. */
const LONGEST_WAIT_MS = 1_300;

export function silentLine(machine: MachineStatus): string {
  return `${shownName(machine.name)}: ${stateText(machine, 0)}`;
}

/**
 * For commands that leave the sending to the background peer.
 * @param privateTo the targets of a private delivery
 * @throws {CommandError} NOT_EVERYWHERE if a machine needs an upgrade, or a target means several logins. The others are served
 */
export async function tellHandedOver(
  delivery: Delivery,
  view: TransferView,
  privateTo: readonly string[] = [],
): Promise<void> {
  const machines = await firstAnswers(delivery, privateTo);
  for (const machine of machines.filter(isUnanswered))
    if (machine.reason !== null && !machine.isAmbiguous) view.warn(silentLine(machine));
  if (machines.length > 0 && machines.every(({ mistake }) => mistake))
    view.warn('nothing is sent until you correct that');
  else view.hint('Your peer sends it now. `swarmkeeper list` shows who lacks it.');
  const lines = machines.filter(({ needsUpgrade, isAmbiguous }) => needsUpgrade || isAmbiguous).map(silentLine);
  if (lines.length > 0) throw Object.assign(new CommandError('NOT_EVERYWHERE', lines.join('; ')), { lines });
}

/** Returns the machines as soon as all targets have answered, or the peer knows why they do not. */
async function firstAnswers(delivery: Delivery, privateTo: readonly string[]): Promise<MachineStatus[]> {
  const enough = new AbortController();
  const timer = setTimeout(() => enough.abort(), LONGEST_WAIT_MS);
  // A remembered machine may have a second login by now.
  const mayBeRefused = ({ host, name }: MachineStatus) =>
    host === null && privateTo.some((target) => isCalled({ name, host: '' }, target));
  const onProgress = (all: readonly MachineStatus[]) => {
    if (all.length > 0 && !all.some(isUnanswered) && !all.some(mayBeRefused)) enough.abort();
  };
  try {
    return await delivery.completed({ signal: enough.signal, onProgress });
  } catch (error) {
    if (error !== enough.signal.reason && !(error instanceof NotEverywhereError)) throw error;
    return await delivery.machines();
  } finally {
    clearTimeout(timer);
  }
}

function isUnanswered(machine: MachineStatus): boolean {
  return machine.host === null && !isRemembered(machine);
}
