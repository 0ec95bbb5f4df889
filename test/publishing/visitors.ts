import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram } from '../harness/programs.ts';
import { CLIENT, type Lan } from '../network/lan.ts';
import { type MachineSeat, seatOn } from '../network/power-cut/seat.ts';
import { libtorrent } from '../peer-clients/libtorrent.ts';
import { type AdjustableProgram, TRACKERS_ONLY } from '../peer-clients/other-client.ts';
import { completes, writes } from '../peer-clients/outcome.ts';
import { transmission } from '../peer-clients/transmission.ts';

/** Each has a host of this name. */
export const VISITORS = ['libtorrent', 'transmission', 'aria2'] as const;
export type Visitor = (typeof VISITORS)[number];
/** The labels on the public page. */
export type LinkKind = 'Torrent file' | 'Magnet link';

/** Reserved for documentation (RFC 5737), and not private. */
const INTERNET = '203.0.113';

export interface Release {
  readonly sha1: string;
  /** A folder that contains only the release. */
  readonly original: string;
}

/** Strangers from the internet with ordinary clients, who know only the public page. Disposing of this kills their clients. */
export class Visitors implements AsyncDisposable {
  readonly #seats: Record<string, MachineSeat> = {};

  /** Moves their hosts out of the operator's network. */
  static moveOutside(lan: Lan, machines: readonly string[]): void {
    for (const name of VISITORS) {
      lan.ip(name, 'addr flush dev eth0', `addr add ${addressOf(name)}/24 dev eth0`, 'route add default dev eth0');
    }
    for (const name of [...machines, CLIENT]) lan.ip(name, `route add ${INTERNET}.0/24 dev eth0`);
  }

  constructor(lan: Lan, folder: string) {
    for (const name of VISITORS) {
      const { namespace } = lan.host(name);
      this.#seats[name] = seatOn({ host: addressOf(name), run: (start) => namespace.within(start) }, folder);
    }
  }

  /** Returns the target of a link on a page. */
  async link(visitor: Visitor, page: string, kind: LinkKind): Promise<string> {
    const html = await readFile(await this.#save(visitor, page), 'utf8');
    const [, href] = new RegExp(`<a href="([^"]*)"[^>]*>${kind}</a>`).exec(html) ?? assert.fail(html);
    return new URL(href.replaceAll('&amp;', '&'), page).href;
  }

  /** Returns the HTTP status that a visitor gets. */
  async status(visitor: Visitor, url: string): Promise<number> {
    return Number(await this.#run(visitor, 'curl', '-s', '-o', '/dev/null', '-w', '%{http_code}', url));
  }

  /** Downloads the release by a link on the page, and compares its bytes. aria2 then leaves, and the others seed. */
  async download(visitor: Visitor, page: string, kind: LinkKind, { sha1, original }: Release): Promise<void> {
    const seat = this.#seats[visitor];
    const folder = join(seat.homeFolder, 'downloads');
    const link = await this.link(visitor, page, kind);
    if (visitor === 'aria2') {
      await this.#run(visitor, 'aria2c', '--seed-time', '0', '--follow-torrent=mem', '--dir', folder, link);
    } else {
      const program: AdjustableProgram = { libtorrent, transmission }[visitor];
      const source = kind === 'Magnet link' ? { magnet: link } : { torrent: await this.#save(visitor, link) };
      const client = await program.start(seat, TRACKERS_ONLY);
      await client.add({ sha1, source, folder });
      await completes(client, [{ sha1 }]);
    }
    await writes(original, folder);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Object.values(this.#seats).map((seat) => seat[Symbol.asyncDispose]()));
  }

  async #save(visitor: Visitor, url: string): Promise<string> {
    const file = join(this.#seats[visitor].homeFolder, 'saved');
    await this.#run(visitor, 'curl', '--fail', '--no-progress-meter', '-o', file, url);
    return file;
  }

  async #run(visitor: Visitor, program: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#seats[visitor].run(findProgram(program)!, args).ended();
    assert.equal(code, 0, `${program} ${args.join(' ')}\n${stdout}${stderr}`);
    return stdout;
  }
}

function addressOf(visitor: Visitor): string {
  return `${INTERNET}.${VISITORS.indexOf(visitor) + 1}`;
}
