import { otherMember } from '../../../../test/harness/memory-tracker.ts';
import type { TestCluster, TestInstance } from '../../testing/test-cluster.ts';

/** The connections of a test cluster. Each delivers its messages in order, but only when the test says so. */
export class SlowLinks {
  /** One for each direction. */
  readonly all: readonly Link[];
  readonly #cluster: TestCluster;
  #term = 1n;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    const { instances } = cluster;
    this.all = instances.flatMap((from) =>
      instances.filter((to) => to !== from).map((to) => ({ from, to, messages: [], number: 1, isStuck: false })),
    );
    for (const from of instances) {
      from.log.send = (to, message) => {
        this.all.find((link) => link.from === from && link.to.log.self === to)?.messages.push(message.slice());
      };
      this.inform(from);
    }
  }

  between(from: TestInstance, to: TestInstance): Link {
    return this.all.find((link) => link.from === from && link.to === to)!;
  }

  deliver({ from, to, messages }: Link, count = messages.length): void {
    for (const message of messages.splice(0, count)) to.log.receive(from.log.self, message);
  }

  /** Delivers and commits everything, except on links that are stuck. */
  async settle(): Promise<void> {
    for (let round = 0; round < 10; round++) {
      for (const link of this.all) if (!link.isStuck) this.deliver(link);
      this.#cluster.commit();
      await this.#cluster.pass(10);
    }
  }

  /** Replaces a connection, and loses what it carries in both directions. `inform` tells an instance. */
  replace({ from, to }: Link): void {
    for (const link of [this.between(from, to), this.between(to, from)]) {
      link.messages.length = 0;
      link.number++;
      link.isStuck = false;
    }
  }

  /** Changes the master. Only the old and the new one know of it before `inform`. */
  elect(master: TestInstance, surviving = 0): void {
    const old = this.#cluster.master;
    this.#cluster.abandon(surviving);
    old?.log.setMaster(undefined);
    this.#cluster.master = master;
    this.#term++;
    this.inform(master);
  }

  /** Gives an instance a new status. One that does not reach the master learns no term either. */
  inform(instance: TestInstance, reachesMaster = true): void {
    const { master, instances } = this.#cluster;
    instance.log.members = instances
      .filter((other) => other !== instance)
      .map((other) =>
        otherMember({
          id: other.log.self,
          alive: reachesMaster || other !== master,
          connectionNumber: this.between(instance, other).number,
          term: other.log.status.term,
        }),
      );
    if (reachesMaster || instance === master) instance.log.setMaster(master?.log.self, this.#term);
    else instance.log.setMaster(undefined);
  }

  /** Makes a slave forward through the other slave. */
  async loseMaster(slave: TestInstance): Promise<void> {
    this.inform(slave, false);
    await this.#cluster.pass(600);
    this.inform(slave, false);
  }
}

interface Link {
  readonly from: TestInstance;
  readonly to: TestInstance;
  readonly messages: Uint8Array[];
  number: number;
  isStuck: boolean;
}
