/** Three machines on one switch. Each is a network namespace, and no packet leaves them. */
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { NetworkNamespace } from '../../test/network/network-namespace.ts';

/** The survey itself runs on `desk`. */
export const ADDRESSES = { desk: '10.69.0.1', lab: '10.69.0.2', laptop: '10.69.0.3' } as const;
export type MachineName = keyof typeof ADDRESSES;

export class Network implements Disposable {
  readonly #home = NetworkNamespace.current();
  readonly #switch = NetworkNamespace.create();
  readonly #machines = new Map<string, NetworkNamespace>();
  readonly #onExit = () => this.#killPrograms();

  constructor() {
    ip(this.#switch, ['link add name switch type bridge mcast_snooping 0', 'link set switch up']);
    for (const [name, address] of Object.entries(ADDRESSES)) this.#connect(name, address);
    this.machine('desk').enter();
    process.on('exit', this.#onExit);
  }

  machine(name: MachineName): NetworkNamespace {
    return this.#machines.get(name)!;
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#onExit);
    this.#killPrograms();
    this.#home.enter();
    for (const namespace of [this.#home, this.#switch, ...this.#machines.values()]) namespace.close();
  }

  #connect(name: string, address: string): void {
    const machine = NetworkNamespace.create();
    this.#machines.set(name, machine);
    ip(this.#switch, [
      `link add name ${name} type veth peer name eth0 netns ${machine.path}`,
      `link set ${name} master switch up`,
    ]);
    ip(machine, [
      'link set lo up',
      `addr add ${address}/24 dev eth0`,
      'link set eth0 addrgenmode none up',
      'route add default via 10.69.0.254',
    ]);
  }

  /** A peer in the background is no child of this process, but it cannot leave its machine. */
  #killPrograms(): void {
    const machines = new Set([...this.#machines.values()].map(({ path }) => statSync(path).ino));
    const others = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid);
    for (const pid of others) {
      try {
        if (machines.has(statSync(`/proc/${pid}/ns/net`).ino)) process.kill(Number(pid), 'SIGKILL');
      } catch {
        // It has ended meanwhile, or belongs to somebody else.
      }
    }
  }
}

function ip(namespace: NetworkNamespace, commands: readonly string[]): void {
  namespace.within(() => execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') }));
}
