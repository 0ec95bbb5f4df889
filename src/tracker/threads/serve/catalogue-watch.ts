import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { CatalogueState, SwarmCounts } from '../../base/catalogue.ts';
import type { TrackerState } from '../../state/tracker-state.ts';

/** Torrents to visit in one turn: less than a millisecond of work. */
const VISITS = 4_096;
const EXAMPLES = 5;

/** Tells the main thread when the catalogue changes, and which torrents have no seeder. */
export class CatalogueWatch {
  readonly #state: TrackerState;
  readonly #tell: (state: CatalogueState) => void;
  #toldIndex = -1n;
  #unseeded: CatalogueState['unseeded'] = { count: 0, sha1s: [] };
  #pass = { next: 0, count: 0, sha1s: [] as string[] };

  constructor(state: TrackerState, tell: (state: CatalogueState) => void) {
    this.#state = state;
    this.#tell = tell;
    this.update();
  }

  /** Call this after each entry, so that the main thread knows of a change before anybody hears that this instance has it. */
  update(): void {
    if (this.#state.catalogueIndex !== this.#toldIndex) this.#report();
  }

  /** Looks for seeders of the next torrents. Call this several times a second. */
  turn(): void {
    const { catalogue, table, admission } = this.#state;
    const { torrents } = catalogue;
    const { records, stride } = torrents;
    const pass = this.#pass;
    for (const end = Math.min(pass.next + VISITS, torrents.limit); pass.next < end; pass.next++) {
      const at = pass.next * stride;
      if (!torrents.has(pass.next) || admission.blocks(records, at)) continue;
      const swarm = table.swarms.find(records, at);
      if (swarm >= 0 && table.seedersOf(swarm) > 0) continue;
      if (pass.count++ < EXAMPLES) pass.sha1s.push(formatInfoHash(torrents.bytes, at * records.BYTES_PER_ELEMENT));
    }
    if (pass.next < torrents.limit) return;
    this.#pass = { next: 0, count: 0, sha1s: [] };
    if (pass.count === this.#unseeded.count && pass.sha1s.join() === this.#unseeded.sha1s.join()) return;
    this.#unseeded = { count: pass.count, sha1s: pass.sha1s };
    this.#report();
  }

  countsOf(sha1s: readonly string[]): SwarmCounts[] {
    const { table } = this.#state;
    return sha1s.map((sha1) => {
      const swarm = this.#state.findServed(new Int32Array(Uint8Array.fromHex(sha1).buffer), 0);
      if (swarm < 0) return { seeders: 0, leechers: 0 };
      return { seeders: table.seedersOf(swarm), leechers: table.leechersOf(swarm) };
    });
  }

  #report(): void {
    const { catalogueIndex: index, catalogue } = this.#state;
    this.#toldIndex = index;
    const { announceUrls } = catalogue.head;
    this.#tell({ index, published: catalogue.torrents.size, announceUrls, unseeded: this.#unseeded });
  }
}
