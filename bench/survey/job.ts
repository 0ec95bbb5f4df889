/** The shape of the survey's tables. Scripts are lines of Bash, which may use the functions of `prelude.sh`. */
import type { Inputs } from './inputs.ts';
import type { MachineName } from './network.ts';
import type { Site, Timing } from './site.ts';

export type Interface = 'command' | 'route' | 'page' | 'library';

/** The work of a job or of its rival. */
export interface Task {
  /** `desk` by default. */
  readonly on?: MachineName;
  /** Prepares each round, and is not timed. */
  readonly before?: string;
  /** A script, or a function that times and checks itself. */
  readonly run: string | ((site: Site) => Promise<Timing>);
  /** For a script that runs until Ctrl-C: the text that it prints when it is ready. Its stop gets a second row. */
  readonly ready?: string;
  /** Fails if the result is wrong, and is not timed. `$OUT` is the file with the output of `run`. */
  readonly check?: string;
}

export interface Rival extends Task {
  readonly name: string;
}

export interface Job extends Task {
  /** `command` by default. */
  readonly through?: Interface;
  /** That of a command begins with the command and its action. */
  readonly name: string;
  /** Node's bare start by default. */
  readonly rival?: Rival;
  /** The first release that can do it. */
  readonly since?: string;
  /** Its work does not depend on the input, so it runs only with the small one. */
  readonly isFixed?: boolean;
}

/** Jobs that share a set-up. No job may depend on another, because `--match` can leave out any of them. */
export interface Group {
  readonly since?: string;
  prepare(site: Site, inputs: Inputs): Promise<void>;
  readonly jobs: readonly Job[];
}
