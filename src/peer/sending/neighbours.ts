/** Recipients that joined at most this far apart are always neighbours, so a small group is fully connected. */
const CLOSE = 3;
/** Further neighbours follow at distances that grow by this factor. */
const FACTOR = 3;

/**
 * Returns the recipients of a private content that one of them connects to. Each connection costs both ends a TLS
 * handshake, and a message for most pieces. A few neighbours fill a link as well, and the growing distances take a
 * piece to everybody in a few steps.
 *
 * The relation is mutual, as two firewalls need it, and a newcomer does not change it for the others.
 *
 * @param joined in the order in which they joined
 * @param at an index in `joined`
 */
export function neighboursOf<Recipient>(joined: readonly Recipient[], at: number): Recipient[] {
  const neighbours: Recipient[] = [];
  for (let distance = 1; distance < joined.length; distance = distance < CLOSE ? distance + 1 : distance * FACTOR) {
    if (at - distance >= 0) neighbours.push(joined[at - distance]);
    if (at + distance < joined.length) neighbours.push(joined[at + distance]);
  }
  return neighbours;
}
