import { ADDRESS_BYTES_6, FLAG_IPV6 } from '../../base/log/operations.ts';
import { putText, textOfHex, writeDeparture } from '../../base/log/reports.ts';
import type { ClientSelection } from '../../base/user-records.ts';
import { clientDigest } from '../../state/users/peer-ids.ts';
import type { Leaving, PresentClients } from '../../state/users/present-clients.ts';
import type { SiteContents } from '../../state/users/site-contents.ts';
import type { LogGroups } from '../log-group.ts';

/** Silent clients to log in one turn. This leaves most of a group to announces. */
const MAX_IN_A_TURN = 1_024;

const address = new Uint8Array(ADDRESS_BYTES_6);
const addressWords = new Uint16Array(address.buffer);

/** Logs on the master that clients have left the list of those present, or their places in swarms. */
export class Departures {
  readonly #groups: LogGroups;
  readonly #clients: PresentClients;

  constructor(groups: LogGroups, clients: PresentClients) {
    this.#groups = groups;
    this.#clients = clients;
  }

  /** Writes into the open group. @returns false if that has no room. Writing the same again is harmless */
  write({ client, places }: Leaving): boolean {
    const groups = this.#groups;
    for (const place of places) {
      if (!groups.hasRoom) return false;
      const bytes = putText(address, 0, place.address);
      groups.writer.stop(
        bytes === ADDRESS_BYTES_6 ? FLAG_IPV6 : 0,
        Buffer.from(place.infoHash, 'latin1'),
        0,
        address,
        0,
      );
      groups.underWay.addPeer(addressWords, 0, bytes / 2);
    }
    if (client === undefined) return true;
    if (!groups.hasRoom) return false;
    writeDeparture(groups.writer, client);
    this.#clients.expectDeparture(client);
    return true;
  }

  /**
   * Logs some of the clients that have been silent for two intervals. `Expiry` takes them out of the swarms. Call this several times a
   * second on every instance, since it also frees memory.
   */
  turn(now: number, mayLog: boolean): void {
    const silent = this.#clients.overdue(now, mayLog ? MAX_IN_A_TURN : 0);
    for (const client of silent) this.write({ client, places: [] });
    if (silent.length > 0) this.#groups.send();
  }

  /** Removes clients for the site, and resolves when that is applied. @throws the errors of `ReplicatedLog.propose` */
  async remove({ user, sha1, peerId }: ClientSelection, contents: SiteContents): Promise<void> {
    const content = sha1 === undefined ? undefined : textOfHex(sha1);
    const client = peerId === undefined ? undefined : clientDigest(textOfHex(peerId));
    const leaving = this.#clients.select(user, content, client, contents);
    for (let at = 0; at < leaving.length;) {
      while (at < leaving.length && this.write(leaving[at])) at++;
      await new Promise<void>((resolve, reject) => {
        this.#groups.whenSettled((error) => (error ? reject(error) : resolve()));
        this.#groups.send();
      });
    }
  }
}
