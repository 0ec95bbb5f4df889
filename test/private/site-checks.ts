import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Client } from '../../src/api/private-schemas.ts';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { mayPass } from '../../src/cli/tracker-client/repeated.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newPasskey } from '../../src/tracker/answering/users/passkeys.ts';
import { SimulatedClient, type World } from './simulated-client.ts';
import { type Instance, keyOf, type Site } from './site.ts';

const FOLLOW_MS = 300;
const MANAGE_MS = 1_000;
/** Between two announces of a client that stays. Far less than the time after which it would depart. */
const STAY_MS = 400;
const TIMEOUT_MS = 1_000;
const GUEST_PORT = 9_000;

/** What a site does with a cluster while simulated clients use it, and what it must find. */
export class SiteChecks {
  readonly #site: Site;
  readonly #instances: readonly Instance[];
  readonly #world: World;
  readonly #users: readonly string[];
  /** Of the lists of present clients. */
  readonly #owners: readonly string[];
  readonly #random: Random;

  constructor(site: Site, instances: readonly Instance[], world: World, users: readonly string[], random: Random) {
    this.#site = site;
    this.#instances = instances;
    this.#world = world;
    this.#users = users;
    const contents = world.contents.map(({ infoHash }) => `contents/${formatInfoHash(infoHash)}`);
    this.#owners = [...users.map((id) => `users/${id}`), ...contents];
    this.#random = random;
  }

  /** Follows both feeds at changing instances until the world is over. */
  async follow(): Promise<void> {
    const site = this.#site;
    for (; !this.#world.isOver; await pause(FOLLOW_MS)) {
      await unlessFaulty(async () => {
        const acknowledged = new Map(this.#world.truth);
        await site.follow(this.#anyInstance, TIMEOUT_MS);
        for (const [key, { uploaded }] of acknowledged) {
          assert.ok((site.totals.get(key)?.uploaded ?? 0) >= uploaded, `the feed lacks acknowledged bytes of ${key}`);
        }
      });
      await unlessFaulty(() => this.#compare([this.#anyInstance], [this.#random.pick(this.#owners)], TIMEOUT_MS));
    }
  }

  /** Until the world is over, removes clients, and users whose client is present. */
  async manage(): Promise<void> {
    for (let guest = 0; !this.#world.isOver; guest++) {
      const user = { id: `guest-${guest}`, passkey: newPasskey() };
      await this.#change('users', { users: [user] });
      await new SimulatedClient(this.#world, user, GUEST_PORT, this.#random).begin();
      await pause(MANAGE_MS);
      await unlessFaulty(() => this.#removeClients());
      await this.#change('users', { remove: [user.id] });
      this.#world.counts.add('removed users');
    }
  }

  /** Waits until only these clients are in the copy. Then compares the copy with all lists at all instances. */
  async expect(staying: readonly SimulatedClient[]): Promise<void> {
    let truth: { peerId: string }[] = [];
    let copy: typeof truth = [];
    await waitFor('the departure of all other clients', async () => {
      const beganAt = performance.now();
      truth = sorted((await Promise.all(staying.map((client) => client.stay()))).flat());
      await this.#site.followClients(this.#anyInstance);
      copy = sorted(this.#copy).map(({ client: _, firstAnnounceAt: __, lastAnnounceAt: ___, ...rest }) => rest);
      // The last announce decides where a client is, even if it is a late copy with a former port or peer ID.
      if (beganAt < this.#world.copiesExpireAt) return await pause(STAY_MS, false);
      const isSame = copy.map(({ peerId }) => peerId).join() === truth.map(({ peerId }) => peerId).join();
      return isSame || (await pause(STAY_MS, false));
    }).catch((error) => {
      // The difference explains more than the timeout.
      assert.deepEqual(copy, truth);
      throw error;
    });
    assert.deepEqual(copy, truth);
    this.#world.counts.add('present at the end', truth.length);
    // On a slow machine, the clients depart before all lists are read. Those that are left are still compared.
    await this.#compare(this.#instances, this.#owners);
  }

  /**
   * Reads lists between two readings of the feed. They must equal the copy in all pairs that the second one does not
   * name.
   */
  async #compare(instances: readonly Instance[], owners: readonly string[], timeoutMs?: number): Promise<void> {
    const site = this.#site;
    await site.followClients(this.#anyInstance, timeoutMs);
    const copy = this.#copy;
    // A reply includes all that was acknowledged. With etcd, one instance may show more than that before another does.
    // After a change, every instance shows all that any has shown before.
    const barrier = () => site.changeOnce(this.#anyInstance, 'site', {}, timeoutMs);
    await barrier();
    const lists = await Promise.all(
      instances.flatMap((instance) =>
        owners.map(async (owner) => ({ owner, clients: await site.listClients(instance, owner, timeoutMs) })),
      ),
    );
    await barrier();
    const changed = await site.followClients(this.#anyInstance, timeoutMs);
    const unchanged = (all: Client[]) =>
      sorted(all.filter((one) => !changed.has(keyOf(one)) && !changed.has(one.user)));
    for (const { owner, clients } of lists) {
      const copied = unchanged(copy.filter(({ user, sha1 }) => [`users/${user}`, `contents/${sha1}`].includes(owner)));
      assert.deepEqual({ owner, clients: copied }, { owner, clients: unchanged(clients) });
      this.#world.counts.add('compared clients', copied.length);
    }
  }

  /** Removes one client, or all of a user. Those that are alive return with their next announces. */
  async #removeClients(): Promise<void> {
    const candidates = this.#copy.filter(({ user }) => this.#users.includes(user));
    if (candidates.length === 0) return;
    const { user, sha1, peerId } = this.#random.pick(candidates);
    const isAll = this.#random.chance(0.3);
    const second = Math.floor(Date.now() / 1_000) * 1_000;
    const selection = isAll ? {} : { sha1, peerId };
    await this.#site.changeOnce(this.#anyInstance, `users/${user}/clients/remove`, selection, TIMEOUT_MS);
    this.#world.counts.add('removals of clients');
    const clients = await this.#site.listClients(this.#anyInstance, `users/${user}`, TIMEOUT_MS);
    const kept = clients.filter((client) => (isAll || client.peerId === peerId) && client.firstAnnounceAt < second);
    assert.deepEqual(kept, [], 'removed clients are still listed');
  }

  async #change(path: string, body: object): Promise<void> {
    while (!(await unlessFaulty(() => this.#site.changeOnce(this.#anyInstance, path, body, TIMEOUT_MS)))) {
      await pause(50, undefined, { signal: this.#world.signal });
    }
  }

  get #copy(): Client[] {
    return [...this.#site.clients.values()].flat();
  }

  get #anyInstance(): Instance {
    return this.#random.pick(this.#instances);
  }
}

/** @returns false if a request has failed as it may during a fault */
async function unlessFaulty(requests: () => Promise<void>): Promise<boolean> {
  try {
    await requests();
    return true;
  } catch (error) {
    if (mayPass(error) || (error as { code?: string }).code === 'UNREACHABLE') return false;
    throw error;
  }
}

function sorted<Each extends { peerId: string }>(clients: readonly Each[]): Each[] {
  return clients.toSorted((one, other) => (one.peerId < other.peerId ? -1 : 1));
}
