import { EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import type { Report } from '../../base/log/reports.ts';

/** A client of a user in a content. The fields are those of its last report. */
type LimitedClient = Pick<Report, 'client' | 'tag' | 'until'>;

/** Users to visit in one call of `sweep`. */
const SWEPT_USERS = 64;

/**
 * The clients of users with a limit, as reports of level 3 show them. A client that announces by IPv4 and IPv6 counts once. So
 * does one that has crashed and returns with a new peer ID at the same address and port.
 */
export class LimitedClients {
  /** By user and content. */
  readonly #clients = new Map<string, Map<string, LimitedClient[]>>();
  #sweeping = this.#clients.entries();

  /** Returns how many other clients of the user are present in the content, or 0 if this one is present itself. */
  othersBeside(report: Report): number {
    let others = 0;
    for (const each of this.#clients.get(report.user)?.get(report.content) ?? []) {
      if (each.until < report.time) continue;
      if (isSame(each, report)) return 0;
      others++;
    }
    return others;
  }

  /** Follows a report. Doing so twice has no further effect. */
  note(report: Report): void {
    const { user, content, client, tag, until, time } = report;
    const hasStopped = report.event === EVENT_STOPPED;
    const contents = this.#contentsOf(user);
    const clients = (contents.get(content) ?? []).filter(
      (each) => each.until >= time && (hasStopped ? each.client !== client : !isSame(each, report)),
    );
    if (!hasStopped) clients.push({ client, tag, until });
    if (clients.length === 0) contents.delete(content);
    else contents.set(content, clients);
  }

  /** Sets the clients of a user in a content, as the tables have them. */
  load(user: string, content: string, clients: readonly LimitedClient[]): void {
    const copies = clients.map(({ client, tag, until }) => ({ client, tag, until }));
    this.#contentsOf(user).set(content, copies);
  }

  forget(user: string): void {
    this.#clients.delete(user);
  }

  clear(): void {
    this.#clients.clear();
  }

  /** Frees the memory of clients that are gone, for the next few users. @param now seconds of cluster time */
  sweep(now: number): void {
    for (let visit = 0; visit < SWEPT_USERS; visit++) {
      const next = this.#sweeping.next();
      if (next.done) {
        this.#sweeping = this.#clients.entries();
        return;
      }
      const [user, contents] = next.value;
      for (const [content, clients] of contents)
        if (clients.every(({ until }) => until < now)) contents.delete(content);
      if (contents.size === 0) this.#clients.delete(user);
    }
  }

  #contentsOf(user: string): Map<string, LimitedClient[]> {
    let contents = this.#clients.get(user);
    if (contents === undefined) {
      contents = new Map();
      this.#clients.set(user, contents);
    }
    return contents;
  }
}

function isSame(one: LimitedClient, other: LimitedClient): boolean {
  return one.client === other.client || one.tag === other.tag;
}
