// Each login of a machine runs a peer with an identity of its own, because it has its own data folder. People count
// machines, so the room and the hand-ins join those peers. Clones have the same identity, and stay apart. So do
// two running peers with different labels, because the user addresses them separately.

import type { Likeness } from '../../machines/machine-ids.ts';
import { hasSameLabels, type Named } from '../../machines/targets.ts';

/**
 * Returns the logins of each machine.
 * @param isKnown false if the table of machines no longer has it. A namesake has then taken its place, at any address
 */
export function byMachine<Login extends Likeness & Named>(
  logins: readonly Login[],
  isKnown: (login: Login) => boolean,
): Login[][] {
  const knownFirst = logins.toSorted((a, b) => Number(isKnown(b)) - Number(isKnown(a)));
  return [...Map.groupBy(knownFirst, ({ name }) => name).values()].flatMap((namesakes) => {
    const machines: Login[][] = [];
    for (const login of namesakes) {
      const mayJoin = (other: Login) =>
        other.machine !== login.machine && (!isKnown(login) || hasSameLabels(other, login));
      const others = machines.filter((each) => each.every(mayJoin));
      const heir = isKnown(login) ? undefined : others.find(([first]) => isKnown(first));
      const own = others.find((each) => each.some((other) => isSamePlace(other, login))) ?? heir;
      if (own) own.push(login);
      else machines.push([login]);
    }
    return machines;
  });
}

function isSamePlace(one: Likeness, other: Likeness): boolean {
  return one.card && other.card ? one.card === other.card : one.host === other.host;
}
