// The sender's commands and clicks. Each goes into the ledger before the peer gets it.

import type { SendRequest } from '../../../../src/sharing/items/share/previews/previews.ts';
import { eventually, PATIENCE_MS } from '../../scenario/checks.ts';
import { entryAt } from '../../scenario/entry-check.ts';
import type { User } from '../../scenario/user.ts';
import { Violation } from '../../world/world.ts';
import { APP, type Build, save } from '../builds.ts';
import type { Steps } from '../steps.ts';
import { describeOrders, type Ledger, type Order, type Request, type Source, undelivered } from './ledger.ts';
import { namesOfCopies } from './marked-builds.ts';

/** The sender waits about three seconds for an answer from an address. */
const DECIDED_MS = 5_000;

/** A command that the peer has confirmed. */
export interface Receipt {
  readonly sha1: string;
  readonly orders: readonly Order[];
}

/** A command that fails returns undefined if it has an excuse, and otherwise throws a `Violation`. */
export class Desk {
  readonly #user: User;
  readonly #steps: Steps;
  readonly #ledger: Ledger;
  /** Paths whose command has failed. The peer may have stored the version, but not what it leaves out. */
  readonly #interrupted = new Set<Source>();

  constructor(user: User, steps: Steps, ledger: Ledger) {
    this.#user = user;
    this.#steps = steps;
    this.#ledger = ledger;
  }

  /** `send` or `share --to`, with `--background`. */
  async command(request: Request): Promise<Receipt | undefined> {
    const { source, mode, target } = request;
    const options = { keepOthers: true, update: mode === 'update', keepEdits: mode === 'keep-edits' };
    const receipt = await this.#give(request, () =>
      this.#user.add(describeOrders([request]), async (peer) => {
        if (source.verb === 'send') return (await peer.send(source.path, target.to, options)).sha1;
        const { sha1 } = await peer.share(source.path, { willOffer: true });
        await peer.offer(sha1, target.to, options);
        return sha1;
      }),
    );
    if (receipt) this.#interrupted.delete(source);
    return receipt;
  }

  /** The pages always send privately, and keep edits. */
  click(source: Source, build: Build, target: Request['target']): Promise<Receipt | undefined> {
    const request: Request = { source, build, target, mode: 'keep-edits' };
    return this.#give(request, () => this.#onPages(describeOrders([request]), { path: source.path, to: target.to }));
  }

  /** Saves a new build, and presses "Send a correction". */
  async correct(source: Source, build: Build): Promise<Receipt | undefined> {
    const mayFail = this.#mayFail;
    const repeated = this.#ledger.standing(source);
    const areCertain = repeated.map(({ standing }) => standing === 'yes');
    const orders = repeated.map(({ mode, target }) => this.#ledger.begin({ source, build, mode, target }));
    const certain = orders.filter((_, index) => areCertain[index]);
    const id = entryAt(this.#user.program, source.path)?.id;
    save(this.#user, source.path, build);
    const sha1 = id && (await this.#onPages(`correct ${describeOrders(orders)}`, { correct: id }));
    if (sha1) return this.#confirm(sha1, certain);
    const isCorrectable = certain.some(({ mode }) => source.verb === 'send' || mode !== 'plain');
    if (this.#excuses(source, mayFail) || !isCorrectable) return undefined;
    throw new Violation(
      'refused',
      `the correction ${describeOrders(certain)} fails: ${id ? this.#user.lastError : 'the path is not listed'}`,
    );
  }

  async remove(source: Source): Promise<void> {
    const mayFail = this.#mayFail;
    const row = entryAt(this.#user.program, source.path);
    if (!row) return;
    await this.#user.order('remove', row, 'id');
    this.#ledger.remove(source, !mayFail);
  }

  /** Waits until the named ones among these machines have the files, and the sender counts them. */
  async requireArrival({ sha1, orders }: Receipt, running: readonly User[]): Promise<void> {
    const { program, machine } = this.#user;
    await this.#steps.untilRestarted();
    for (const order of orders) {
      for (const user of running.filter((each) => order.owed.has(each))) {
        await eventually(machine.world, function* () {
          const rows = program.peek((peer) => peer.deliveries.status(sha1).machines) ?? [];
          const own = rows.filter(({ name, host }) => name === user.machine.hostName && host === user.machine.host);
          const hasFiles = namesOfCopies(user, order.build).some((name) => order.mode !== 'update' || name === APP);
          if (hasFiles && own.some(({ state }) => state === 'done')) return;
          const shown = rows.map(({ name, host, state, reason }) => `${name} at ${host}: ${reason ?? state}`);
          yield undelivered(order, user, ` (the sender shows ${shown.join('; ') || 'nobody'})`);
        });
        order.served.add(user);
        order.owed.delete(user);
      }
    }
  }

  get #mayFail(): boolean {
    return this.#steps.isRestarting || this.#user.machine.disk.isFull;
  }

  /** Notes a failure. After an interrupted command, the pages rightly refuse to guess its options. */
  #excuses(source: Source, mayFail: boolean): boolean {
    if (mayFail) this.#interrupted.add(source);
    return mayFail || (this.#interrupted.has(source) && /^UNKNOWN_OPTIONS/.test(String(this.#user.lastError)));
  }

  async #give(request: Request, command: () => Promise<string | undefined>): Promise<Receipt | undefined> {
    const mayFail = this.#mayFail;
    const order = this.#ledger.begin(request);
    save(this.#user, request.source.path, request.build);
    const sha1 = await command();
    if (!sha1 && !this.#excuses(request.source, mayFail))
      throw new Violation('refused', `${describeOrders([order])} fails: ${this.#user.lastError}`);
    if (request.target.isSilent) {
      await this.#steps.untilRestarted();
      await this.#user.machine.world.sleep(DECIDED_MS);
    }
    return sha1 ? this.#confirm(sha1, [order]) : undefined;
  }

  #confirm(sha1: string, orders: readonly Order[]): Receipt {
    for (const order of orders) this.#ledger.confirm(order);
    return { sha1, orders };
  }

  /** Looks at a preview, and sends it. @returns the sha1 */
  #onPages(text: string, request: SendRequest): Promise<string | undefined> {
    return this.#user.add(`on the pages, ${text}`, async (_, service) => {
      const previews = await service.previews();
      const { token } = await previews.preview(request, new AbortController().signal);
      const share = await previews.send(request, token);
      await this.#user.machine.world.until(() => share.state === 'done' || share.state === 'failed', PATIENCE_MS);
      if (share.state === 'done') return share.sha1!;
      throw Object.assign(new Error('the share never ends'), share.error);
    });
  }
}
