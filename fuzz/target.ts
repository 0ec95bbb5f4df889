import type { Random } from '../src/runtime/testing/random.ts';

/** A parser to test. Its input may be forged by strangers or other members, or damaged on the disk. */
export interface Target {
  /** Also the name of the target's file. */
  readonly name: string;
  /** Files with the tested parsers, relative to `src/`. */
  readonly covers: readonly string[];
  /** Makes a valid input with the project's own encoders. It may contain unusual values, which the parser may refuse. */
  readonly sample: (random: Random) => Uint8Array | Promise<Uint8Array>;
  /**
   * Parses the input and checks the result. Above all, encoding the result and parsing it again must not change it.
   * @throws one of `refusals` if the parser refuses the input; any other error is a fault
   */
  readonly check: (input: Uint8Array, random: Random) => void | Promise<void>;
  /** The parser's own errors. */
  readonly refusals: readonly (abstract new (
    ...args: never[]
  ) => Error)[];
  /** Keywords and delimiters of the format, to insert at random positions. */
  readonly tokens?: readonly string[];
  /** Inputs that once found a fault, one character per byte. CI always tries them. */
  readonly known?: readonly string[];
  /** True if the effect of an input depends on the inputs before it. Then only the whole run can be repeated. */
  readonly keepsState?: boolean;
  /** Number of inputs that CI tries. The default suits parsers. */
  readonly quickInputs?: number;
}
