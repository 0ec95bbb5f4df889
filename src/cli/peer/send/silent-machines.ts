import { setTimeout as sleep } from 'node:timers/promises';
import { isRemembered } from '../../../peer/control/deliveries/delivery-wait.ts';
import type { Delivery, MachineStatus } from '../../../peer/control/peer-control.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { stateText } from './machine-lines.ts';

const LOOK_MS = 50;
/** The peer knows by then why a target is silent. */
const LONGEST_LOOK_MS = 1_300;

export function silentLine(machine: MachineStatus): string {
  return `${shownName(machine.name)}: ${stateText(machine, 0)}`;
}

/** For commands that leave the sending to the background peer. */
export async function tellHandedOver(delivery: Delivery, view: TransferView): Promise<void> {
  await warnOfSilence(delivery, view);
  const machines = await delivery.machines();
  if (machines.length > 0 && machines.every(({ mistake }) => mistake))
    view.warn('nothing is sent until you correct that');
  else view.hint('Your peer sends it now. `swarmkeeper list` shows who lacks it, and any codes to compare.');
}

/** Warns of the targets that do not answer. It returns as soon as all do. */
async function warnOfSilence(delivery: Delivery, view: TransferView): Promise<void> {
  const endMs = performance.now() + LONGEST_LOOK_MS;
  for (;;) {
    const all = await delivery.machines();
    const silent = all.filter((each) => each.host === null && !isRemembered(each));
    if (silent.length === 0 && all.length > 0) return;
    if (performance.now() >= endMs) {
      for (const machine of silent) if (machine.reason !== null) view.warn(silentLine(machine));
      return;
    }
    await sleep(LOOK_MS);
  }
}
