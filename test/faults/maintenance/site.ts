import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../../src/cluster/transport/member-key.ts';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import type { TestBroker } from '../../harness/brokers/broker.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import { CLIENT, type Lan } from '../../network/lan.ts';
import type { StageOptions } from '../stage.ts';

export const INSTANCES = ['a', 'b', 'c', 'd', 'e'];
/** One more than there are instances, so that each can move. */
export const MACHINES = ['m1', 'm2', 'm3', 'm4', 'm5', 'm6'];
const FIRST_CLIENT_PORT = 7_001;
/** Longer than an instance needs to start, so that a replacement spends some time without a vote. */
const REPLACE_AFTER_SECONDS = scaled({ usual: 4, soak: 6 });

const WARNINGS = [
  /the name \S+ \(--\w+\) (cannot be looked up|works now|leads to|has moved)/,
  /no instance of this cluster answers at/,
  /Without a broker this instance cannot reach the others|the broker \S+ works again/,
];

/** What an operator controls around the instances: their machines, their keys and the name server. Multicast does not connect them. */
export class Site {
  readonly tokenFile: string;
  /** The files of the key and of the second key, for instances that start from now on. */
  keys: readonly string[];
  readonly #folder: string;
  readonly #lan: Lan;
  readonly #broker: TestBroker | undefined;
  readonly #machines = new Map(INSTANCES.map((name, i) => [name, MACHINES[i]]));
  #keysMade = 0;

  constructor(folder: string, lan: Lan, broker: TestBroker | undefined) {
    this.#folder = folder;
    this.#lan = lan;
    this.#broker = broker;
    this.tokenFile = this.#write('admin.token', 'the-token-of-the-operator');
    this.keys = [this.newKey()];
    this.publishNames();
  }

  stageOptions(): StageOptions {
    const members = {};
    for (const name of INSTANCES) Object.defineProperty(members, name, { get: () => this.#optionsOf(name) });
    return {
      members,
      program: this.#writeLauncher(),
      args: [
        ...['--host', '0.0.0.0', '--viewer', '0.0.0.0/0', '--admin-token-file', this.tokenFile],
        ...['--election-timeout', '3000', '--replace-after', String(REPLACE_AFTER_SECONDS), '--serve-threads', '1'],
      ],
      place: {
        client: this.#lan.host(CLIENT).address,
        target: (name) => ({ host: this.#hostOf(name).address, port: FIRST_CLIENT_PORT + INSTANCES.indexOf(name) }),
        on: (name, start) => this.#hostOf(name).namespace.within(start),
      },
      warnings: new RegExp(WARNINGS.map(({ source }) => source).join('|')),
    };
  }

  /** Returns the file. */
  newKey(): string {
    return this.#write(`${++this.#keysMade}.key`, formatMemberKey(generateMemberKey()));
  }

  /** Gives a stopped instance the machine that is free. The name server does not know that yet. */
  move(name: string): void {
    const used = new Set(this.#machines.values());
    this.#machines.set(name, MACHINES.find((machine) => !used.has(machine))!);
  }

  /** Lets every instance resolve all names. */
  publishNames(): void {
    const lines = [...INSTANCES.map((name) => this.#lineOf(name)), `${this.#lan.host(CLIENT).address} broker.test\n`];
    for (const name of INSTANCES) this.#write(`${name}.hosts`, lines.join(''));
  }

  /** Lets every instance resolve only its own names. */
  withdrawNames(): void {
    for (const name of INSTANCES) this.#write(`${name}.hosts`, this.#lineOf(name));
  }

  #optionsOf(name: string) {
    const [key, second] = this.keys;
    return {
      args: ['--key-file', key, ...(second ? ['--second-key-file', second] : []), ...this.#networkArgs(name)],
      env: { HOSTS_FILE: join(this.#folder, `${name}.hosts`) },
    };
  }

  #networkArgs(name: string): string[] {
    const { address } = this.#hostOf(name);
    if (this.#broker !== undefined) {
      const { port, loginFile } = this.#broker;
      return ['--advertise', address, '--broker', `amqp://broker.test:${port}`, '--broker-login-file', loginFile];
    }
    // These have the options of the manifest for Kubernetes: one name stands for all instances.
    if (name === 'a' || name === 'd') return ['--advertise', address, '--member', 'films.test'];
    return ['--advertise', `${name}.test`, ...INSTANCES.flatMap((each) => ['--member', `${each}.test`])];
  }

  /** Writes a program that runs Swarmkeeper with the names in $HOSTS_FILE, and no others. */
  #writeLauncher(): string {
    const script = `#!/usr/bin/env -S unshare --mount sh -e
mount --bind "$HOSTS_FILE" /etc/hosts
mount --bind '${this.#write('nsswitch.conf', 'hosts: files\n')}' /etc/nsswitch.conf
RESOLV_MULTI=on exec '${SWARMKEEPER}' "$@"
`;
    return this.#write('swarmkeeper', script, 0o700);
  }

  #lineOf(name: string): string {
    return `${this.#hostOf(name).address} ${name}.test films.test\n`;
  }

  #hostOf(name: string) {
    return this.#lan.host(this.#machines.get(name)!);
  }

  #write(name: string, text: string, mode = 0o600): string {
    const file = join(this.#folder, name);
    writeFileSync(file, text, { mode });
    return file;
  }
}
