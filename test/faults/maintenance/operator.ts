import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../src/runtime/testing/random.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper } from '../../harness/start-swarmkeeper.ts';
import { LOAD } from '../load-level.ts';
import type { Stage } from '../stage.ts';
import { INSTANCES, type Site } from './site.ts';

/** Without a pause, the commands would keep a core busy. */
const STATUS_PAUSE_MS = 500;

/** Maintains a cluster. Only `/readyz` and the advice of `status` tell it when to take the next step. */
export class Operator {
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #random: Random;

  constructor(stage: Stage, site: Site, random: Random) {
    this.#stage = stage;
    this.#site = site;
    this.#random = random;
  }

  async replaceDisks(): Promise<void> {
    await this.#oneByOne((name) => rm(this.#stage.folderOf(name), { recursive: true }));
  }

  async grow(): Promise<void> {
    const running = this.#running();
    const added = INSTANCES.filter((name) => !running.includes(name));
    await this.#start(added);
    await this.#ready(added);
  }

  async shrink(): Promise<void> {
    for (const name of this.#running().slice(0, 2)) {
      await this.#stop(name);
      if (this.#random.chance(0.5)) await this.followAdvice();
    }
  }

  /** All move together, so none can find another where it was. The names follow only when they run again. */
  async changeAddresses(): Promise<void> {
    const names = await this.#stopAll();
    for (const name of names) this.#site.move(name);
    await this.#start(names);
    this.#site.publishNames();
    await this.#ready(names);
  }

  async delayNames(): Promise<void> {
    const names = await this.#stopAll();
    this.#site.withdrawNames();
    await this.#start(names);
    const namesTheName = /the name \w\.test \(--member\) cannot be looked up|broker\.test\S* has an unknown host name/;
    await waitFor('the log to say which name fails', () =>
      this.#stage.alive.some(({ instance }) => namesTheName.test(instance.process.stderr)),
    );
    this.#site.publishNames();
    await this.#ready(names);
  }

  async changeKey(): Promise<void> {
    const [old] = this.#site.keys;
    const next = this.#site.newKey();
    for (const keys of [[old, next], [next, old], [next]]) {
      this.#site.keys = keys;
      await this.#oneByOne();
    }
  }

  /** Removes the members that `status` names, until it has no warning and all instances are ready. */
  async followAdvice(): Promise<void> {
    const running = this.#running();
    const { host, clientPort } = this.#stage.member(running[0]);
    await waitFor('a status without warnings', async () => {
      const { stdout } = await runSwarmkeeper(['status', '--json', '--tracker', `${host}:${clientPort}`]);
      const { warnings, members } = JSON.parse(stdout);
      const advised = /`swarmkeeper (members remove .*?)`/.exec(warnings.join())?.[1];
      if (advised !== undefined) await this.#run(advised);
      else if (warnings.length > 0) await sleep(STATUS_PAUSE_MS);
      if (warnings.length > 0) throw new Error(warnings.join('\n'));
      return members.length === running.length;
    });
    await this.#ready(running);
  }

  async #run(advised: string): Promise<void> {
    const args = [...advised.split(' '), '--admin-token-file', this.#site.tokenFile, '--json'];
    const { event, code, message } = JSON.parse((await runSwarmkeeper(args)).stdout);
    // With four voters left, the cluster removes a dead one by itself after --replace-after.
    assert.ok(event === 'member-removed' || code === 'NO_MEMBER', `${advised}: ${message}`);
  }

  /** Restarts each instance as soon as the last one is ready. Clients must be served while it is away. */
  async #oneByOne(whileStopped?: (name: string) => Promise<void>): Promise<void> {
    for (const name of this.#running()) {
      await this.#stop(name);
      await whileStopped?.(name);
      await this.#stage.load.acknowledges(LOAD.someAnnounces);
      await this.#start([name]);
      await this.#ready([name]);
    }
  }

  async #stopAll(): Promise<string[]> {
    const names = this.#running();
    await Promise.all(names.map((name) => this.#stop(name)));
    return names;
  }

  async #stop(name: string): Promise<void> {
    await this.#stage.member(name).instance.stop(this.#random.chance(0.25) ? 'SIGKILL' : 'SIGTERM');
  }

  async #start(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.#stage.add(name)));
  }

  async #ready(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#stage.member(name).api.ready();
  }

  /** In a random order. */
  #running(): string[] {
    return this.#random.shuffled(this.#stage.alive.map(({ name }) => name).sort());
  }
}
