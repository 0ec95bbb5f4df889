import type { Random } from '../../../src/runtime/testing/random.ts';
import type { GetOptions } from '../../../src/sharing/base/peer-control.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { NAME, SOURCE_PATH, Source } from './source.ts';
import type { TransferStoryName } from './story-names.ts';
import type { User } from './user.ts';

/** What the users of one run want to achieve. */
export class Story {
  readonly name: TransferStoryName;
  readonly publisher: User;
  readonly receivers: readonly User[];
  readonly users: readonly User[];
  readonly #random: Random;
  readonly #source: Source;
  readonly #options = new Map<User, GetOptions>();
  #sha1: string | undefined;

  constructor(name: TransferStoryName, publisher: User, receivers: readonly User[]) {
    const { random } = publisher.machine.world;
    this.name = name;
    this.publisher = publisher;
    this.receivers = receivers;
    this.users = [publisher, ...receivers];
    this.#random = random;
    this.#source = new Source(publisher.machine);
    for (const user of receivers) {
      const hasVersions = name === 'update' || name === 'follow';
      user.getsOffers = this.isDelivered;
      this.#options.set(user, hasVersions ? { [name]: true, ...(random.chance(0.25) && { atomic: true }) } : {});
    }
  }

  get isDelivered(): boolean {
    return this.name === 'offer' || this.name === 'send';
  }

  /** Gives the command that is this user's part. */
  async ask(user: User): Promise<void> {
    await (user === this.publisher ? this.publish() : this.fetch(user));
  }

  /** Shares or sends the source as it is now. @returns its sha1, or undefined if that fails */
  async publish(): Promise<string | undefined> {
    const { name } = this;
    const to = this.receivers.map(({ machine }) => machine.name);
    if (this.isDelivered) for (const user of this.receivers) user.forgetOrders();
    return await this.publisher.add(this.isDelivered ? name : 'share', async (peer) => {
      const { sha1 } = await (name === 'send'
        ? peer.send(SOURCE_PATH, to)
        : peer.share(SOURCE_PATH, { watch: name === 'follow' }));
      this.#sha1 = sha1;
      if (name === 'offer') await peer.offer(sha1, to);
      return sha1;
    });
  }

  /** Changes the source, and usually publishes it. */
  async nextVersion(): Promise<void> {
    if (this.name === 'get') return;
    this.publisher.hasOwnFiles = true;
    this.publisher.program.chunks.userModified.add(SOURCE_PATH);
    // A plain download that is complete stays as it is, so it would not get another link.
    do this.#source.change(this.name !== 'copies' && this.name !== 'offer');
    while (this.#random.chance(0.4));
    if (this.#random.chance(this.name === 'follow' ? 0.3 : 0.9)) await this.publish();
  }

  /** Asks for the content, by default by its name or by its latest known sha1. */
  async fetch(user: User, what = this.#random.pick([NAME, this.#sha1 ?? NAME])): Promise<void> {
    if (this.isDelivered) return;
    const options = this.#options.get(user)!;
    const text = [what.slice(0, 8), ...Object.keys(options)].join(' --');
    if (options.follow && what === NAME && this.#random.chance(0.5)) {
      const request = { name: NAME, folder: DOWNLOADS, atomic: options.atomic };
      await user.add(`wait for ${text}`, (peer) => peer.awaited.add(request));
    } else await user.add(`get ${text}`, (peer) => peer.get(what, options));
  }
}
