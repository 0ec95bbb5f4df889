import { pathOf } from '../../../peer/control/completion.ts';
import type { ContentStatus, PeerControl } from '../../../peer/control/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { isUndelivered, namesOf } from './delivery-lines.ts';

/** A new delivery or version of a path ends its earlier delivery. This names the machines that then get nothing. */
export async function warningOfReplaced(
  peer: PeerControl,
  view: TransferView,
  handOver: () => Promise<void>,
): Promise<void> {
  const before = (await peer.list()).filter(isUndelivered);
  await handOver();
  if (before.length === 0) return;
  const after = Map.groupBy(await peer.list(), pathOf);
  for (const content of before) {
    const path = pathOf(content);
    const dropped = droppedOf(content, after.get(path) ?? []);
    if (dropped.length === 0) continue;
    view.warn(`this ends the earlier delivery of ${shownPath(path)}, which had not reached ${namesOf(dropped)}`);
  }
}

function droppedOf(earlier: ContentStatus, present: readonly ContentStatus[]) {
  const { to, missing } = earlier.delivery!;
  const deliveries = present.flatMap(({ delivery }) => delivery ?? []);
  const targets = new Set(deliveries.flatMap((each) => each.to));
  if (to.every((target) => targets.has(target))) return [];
  const owed = new Set(deliveries.flatMap((each) => each.missing).map(({ name }) => name));
  return missing.filter(({ name }) => !owed.has(name) && !targets.has(name));
}
