import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { join } from 'node:path';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { isRunning } from '../../../test/harness/processes.ts';
import { KEYS } from '../keyboard.ts';

export const MAIN: string = join(import.meta.dirname, '../../main.ts');

const SHELL_LINES = [
  'echo "modes before: $(stty -g)"',
  `sh -c 'echo "process: $$"; exec "$DEMO_NODE" "$DEMO_MAIN" --interactive'`,
  'echo "exit code: $?"',
  'echo "modes after: $(stty -g)"',
];

export interface Ending {
  readonly code: number;
  /** The settings of the terminal, from `stty`. */
  readonly modesBefore: string;
  readonly modesAfter: string;
}

/** The interactive demo in a pseudo-terminal. */
export class DemoTerminal implements AsyncDisposable {
  output = '';
  readonly #script: ChildProcessWithoutNullStreams;

  constructor() {
    const env = { ...process.env, SHELL: '/bin/sh', DEMO_NODE: process.execPath, DEMO_MAIN: MAIN };
    this.#script = spawn('script', ['--quiet', '--command', SHELL_LINES.join('\n'), '/dev/null'], { env });
    this.#script.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.output += text;
    });
  }

  get pid(): number {
    return Number(this.#printed('process'));
  }

  get folder(): string {
    return this.#printed('Temporary folder');
  }

  get url(): string {
    return this.#printed('Watch the cluster').split('#')[0];
  }

  async ready(): Promise<void> {
    await this.#until('the list of keys', () => this.output.includes(KEYS));
  }

  /** Types the keys without a pause. Returns the output of this many actions. */
  async press(keys: string, actions = 1): Promise<string> {
    const start = this.output.length;
    this.#script.stdin.write(keys);
    for (let done = 1; done <= actions; done++) {
      await this.#until(`action ${done}`, () => this.output.slice(start).split(KEYS).length > done);
    }
    return this.output.slice(start);
  }

  async ended(): Promise<Ending> {
    await this.#until('the end of the demo', () => /modes after: .*\r\n/.test(this.output));
    return {
      code: Number(this.#printed('exit code')),
      modesBefore: this.#printed('modes before'),
      modesAfter: this.#printed('modes after'),
    };
  }

  /** Like closing the window. Waits for the end of the demo. May be called twice. */
  async close(): Promise<void> {
    this.#script.kill('SIGKILL');
    await this.#until('the end of the demo', () => !isRunning(this.pid));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #printed(label: string): string {
    const match = new RegExp(`${label}: +(.*)\r\n`).exec(this.output);
    if (match === null) throw new Error(`the terminal does not show "${label}":\n${this.output}`);
    return match[1];
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    await waitFor(what, condition).catch((cause: unknown) => {
      throw new Error(`gave up waiting for ${what}:\n${this.output}`, { cause });
    });
  }
}
