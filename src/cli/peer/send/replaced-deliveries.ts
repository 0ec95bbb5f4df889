// Says what a command with --background has done to the earlier deliveries of its paths. One of the same files
// continues. One of files that have changed since ends, because its machines were never meant to get the new ones.

import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, PeerControl } from '../../../sharing/base/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { isUndelivered, namesOf } from './delivery-lines.ts';

/** @param to the targets of the command */
export async function warningOfReplaced(
  peer: PeerControl,
  view: TransferView,
  to: readonly string[],
  handOver: () => Promise<void>,
): Promise<void> {
  const before = (await peer.list()).filter((each) => each.isShared || isUndelivered(each));
  await handOver();
  if (before.length === 0 && to.length === 0) return;
  const listed = await peer.list();
  const terms = new Map(before.map(({ sha1, delivery }) => [sha1, delivery?.until]));
  for (const content of listed) {
    const { replaces, until } = content.delivery ?? {};
    if (replaces === undefined || terms.get(content.sha1) === until) continue;
    view.warn(`${shownPath(pathOf(content))} replaces your delivery of ${shownPath(replaces)} on these machines`);
  }
  const after = Map.groupBy(listed, pathOf);
  const bySha1 = new Map(listed.map((each) => [each.sha1, each]));
  for (const content of before) {
    const former = pathOf(content);
    const served = pathOf(bySha1.get(content.sha1) ?? content);
    const path = content.copies?.some((copy) => copy.path === served) ? former : served;
    const stays = bySha1.get(content.sha1)?.copies?.some((copy) => copy.path === former);
    if (path !== former && !stays) {
      view.warn(
        `${shownPath(path)} has the same files as ${shownPath(former)}, and takes its place in your peer's list`,
      );
    }
    if (!isUndelivered(content)) continue;
    const dropped = droppedOf(content, after.get(path) ?? []);
    if (dropped.length > 0) {
      view.warn(`this ends the earlier delivery of ${shownPath(path)}, which had not reached ${namesOf(dropped)}`);
    }
    const kept = keptOf(content, after.get(path) ?? []).filter((target) => !to.includes(target));
    if (kept.length > 0)
      view.warn(`${shownPath(path)} still goes to ${kept.join(', ')} too; \`swarmkeeper remove\` ends that`);
  }
}

/** Returns the targets of a delivery that has gained some. */
function keptOf(earlier: ContentStatus, present: readonly ContentStatus[]): string[] {
  const to = present.find(({ sha1 }) => sha1 === earlier.sha1)?.delivery?.to ?? [];
  return to.every((target) => earlier.delivery!.to.includes(target)) ? [] : to;
}

function droppedOf(earlier: ContentStatus, present: readonly ContentStatus[]) {
  const { to, missing } = earlier.delivery!;
  const deliveries = present.flatMap(({ delivery }) => delivery ?? []);
  const targets = new Set(deliveries.flatMap((each) => each.to));
  if (to.every((target) => targets.has(target))) return [];
  const owed = new Set(deliveries.flatMap((each) => each.missing).map(({ name }) => name));
  return missing.filter(({ name }) => !owed.has(name) && !targets.has(name));
}
