import { readToken } from '../../api/access/local-token.ts';
import { authority } from '../../net/address.ts';
import { CommandError } from '../command-error.ts';
import { ADMIN_TOKEN_VARIABLE, adminToken } from '../options/access-tokens.ts';
import { instanceSettings } from '../options/configuration.ts';
import { expandHome } from '../options/home-paths.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { trackerClientCommand, trackerToChange } from '../tracker-client/client-options.ts';
import { mayBeHere } from '../tracker-client/local-instance.ts';
import { warnOfClearText } from './clear-text.ts';

/** Error codes of an instance that refuses changes by this user. */
const REFUSALS = new Set(['UNAUTHORIZED', 'FORBIDDEN']);

/** Creates a command that needs the rights of an administrator. */
export function adminCommand(name: string) {
  return trackerClientCommand(name).option(
    '--admin-token-file <file>',
    `File with the admin token of the instance, if it has one (or set ${ADMIN_TOKEN_VARIABLE})`,
  );
}

type AdminOptions = OptionsOf<typeof adminCommand> & { readonly config?: string };

/** Returns a token to try, if there is one. */
type TokenSource = () => Promise<string | undefined>;

/** An instance, and the token that it accepts. */
export class AdminAccess {
  readonly tracker: TrackerAddress;
  #token: string | undefined;
  /** Where to get other tokens if the instance refuses this one. */
  #sources: readonly TokenSource[];
  /** Undefined until a token is about to be sent. */
  #warned: Promise<void> | undefined;

  /**
   * Finds the instance to ask.
   * @throws {CommandError} as `trackerToChange` and `adminToken`; NOT_NAMED if a stranger might receive the token
   */
  static async open({ adminTokenFile, ...options }: AdminOptions): Promise<AdminAccess> {
    const token = await adminToken(adminTokenFile);
    const tracker = await trackerToChange(options);
    const requireNamed = () => {
      // Anyone on the network can answer a multicast request and would receive the token.
      if (options.tracker !== undefined || mayBeHere(tracker.host)) return;
      const at = authority(tracker.host, tracker.port);
      throw new CommandError(
        'NOT_NAMED',
        `the admin token is sent only to an instance that you name; if ${at}, which answered, is yours, add --tracker ${at}`,
      );
    };
    if (token !== undefined) {
      requireNamed();
      return new AdminAccess(tracker, token, []);
    }
    // The user who runs the instance on this machine can read its local token and needs no admin token.
    const own = async () => readToken(tracker.host, tracker.port);
    const configured = async () => {
      const file = (await instanceSettings(options.config))?.get('admin-token-file');
      if (file === undefined) return undefined;
      requireNamed();
      return await adminToken(expandHome(file));
    };
    return new AdminAccess(tracker, undefined, [own, configured]);
  }

  private constructor(tracker: TrackerAddress, token: string | undefined, sources: readonly TokenSource[]) {
    this.tracker = tracker;
    this.#token = token;
    this.#sources = sources;
  }

  /**
   * Sends a request with the right token. Several calls may be under way.
   * @param send is called again with another token if the instance refuses the first
   */
  async ask<Answer>(send: (adminToken: string | undefined) => Promise<Answer>): Promise<Answer> {
    let token = this.#token;
    const sources = [...this.#sources];
    for (;;) {
      if (token !== undefined) this.#warned ??= warnOfClearText(this.tracker);
      await this.#warned;
      try {
        const answer = await send(token);
        this.#token = token;
        this.#sources = sources;
        return answer;
      } catch (error) {
        if (!REFUSALS.has((error as CommandError).code)) throw error;
        token = undefined;
        while (token === undefined && sources.length > 0) token = await sources.shift()!();
        if (token === undefined) throw error;
      }
    }
  }
}
