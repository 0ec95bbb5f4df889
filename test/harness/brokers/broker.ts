import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { DEADLINE_MS } from '../../../src/runtime/testing/wait-for.ts';
import { RunningProcess } from '../running-process.ts';

/** A message broker for tests: a process with its own folder and ports on loopback. `await using` ends it. */
export interface TestBroker extends AsyncDisposable {
  /** `amqp://127.0.0.1:PORT` */
  readonly url: string;
  readonly port: number;
  readonly login: { readonly user: string; readonly password: string };
  /** The login as the command line reads it. */
  readonly loginFile: string;
  /** Sends a signal, by default SIGKILL, and waits for the end of the process. */
  stop(signal?: NodeJS.Signals): Promise<void>;
  /** Starts it again on the same port. Resolves when it accepts connections. */
  start(): Promise<void>;
  /** SIGSTOP and SIGCONT. */
  signal(signal: NodeJS.Signals): void;
}

export const LOGIN = { user: 'films', password: 'not a secret' } as const;

/** Writes a file for `--broker-login-file`, and returns its path. */
export async function writeLogin(folder: string): Promise<string> {
  const file = join(folder, 'login');
  await writeFile(file, `${LOGIN.user}:${LOGIN.password}\n`);
  return file;
}

/**
 * Starts a broker's server with the same priority as the threads of the instances that depend on it, if the system allows it. A real
 * broker seldom shares two processors with a whole test suite.
 */
export function launch(program: string, args: readonly string[], env?: NodeJS.ProcessEnv): RunningProcess {
  return new RunningProcess('nice', ['-n', '-10', program, ...args], env && { env });
}

/** Small enough for several brokers on one machine, and quick to start. */
export const JAVA_OPTIONS = [
  '-Xmx320m',
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '-XX:CICompilerCount=1',
  '-Xmn64m',
  '-XX:-UsePerfData',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  '-Dlog4j2.disableJmx=true',
];

/** RabbitMQ needs several seconds of CPU time to start, which can take more than a minute on a busy machine. */
const START_MS = 4 * DEADLINE_MS;

/** The server process of a broker, which can be stopped and started again. */
export class BrokerProcess {
  #process: RunningProcess | undefined;
  readonly #launch: () => RunningProcess;
  readonly #port: number;

  constructor(port: number, launch: () => RunningProcess) {
    this.#port = port;
    this.#launch = launch;
  }

  async start(): Promise<void> {
    const process = this.#launch();
    this.#process = process;
    await process.until('the broker accepts connections', () => accepts(this.#port), START_MS);
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#process?.kill(signal);
    await this.#process?.ended();
  }

  signal(signal: NodeJS.Signals): void {
    this.#process?.kill(signal);
  }
}

/** Brokers open their port late, when they can serve clients. An AMQP 1.0 server replies to the protocol header. */
async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  socket.write(Buffer.from('AMQP\u0003\u0001\u0000\u0000', 'latin1'));
  try {
    await once(socket, 'data', { signal: AbortSignal.timeout(2_000) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
