import type { CommandError } from '../command-error.ts';
import { adminToken } from '../options/access-tokens.ts';
import { instanceSettings } from '../options/configuration.ts';
import { expandHome } from '../options/home-paths.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { trackerClientCommand, trackerToChange } from '../tracker-client/client-options.ts';
import { ADMIN_TOKEN_OPTION } from '../tracker-client/read-access.ts';
import { approveRecipient } from '../tracker-client/token-recipient.ts';

/** Creates a command that needs the rights of an administrator. */
export function adminCommand(name: string) {
  return trackerClientCommand(name).option(...ADMIN_TOKEN_OPTION);
}

type AdminOptions = OptionsOf<typeof adminCommand> & { readonly config?: string };

/** An instance, and the token that it accepts. The user's own instance needs none here: `askApi` finds its token. */
export class AdminAccess {
  readonly tracker: TrackerAddress;
  readonly #options: AdminOptions;
  /** Undefined until there is a token to send. */
  #token: Promise<string | undefined> | undefined;

  /**
   * Finds the instance to ask.
   * @throws {CommandError} as `trackerToChange` and `adminToken`; NOT_NAMED if a stranger might receive the token
   */
  static async open(options: AdminOptions): Promise<AdminAccess> {
    const token = await adminToken(options.adminTokenFile);
    const access = new AdminAccess(await trackerToChange(options), options);
    if (token !== undefined) access.#token = access.#cleared(token);
    await access.#token;
    return access;
  }

  private constructor(tracker: TrackerAddress, options: AdminOptions) {
    this.tracker = tracker;
    this.#options = options;
  }

  /**
   * Sends a request with the right token. Several calls may be under way.
   * @param send is called again with the token of the instance's configuration file, if it is refused without one
   */
  async ask<Answer>(send: (adminToken: string | undefined) => Promise<Answer>): Promise<Answer> {
    const token = await this.#token;
    try {
      return await send(token);
    } catch (error) {
      if (token !== undefined || (error as CommandError).code !== 'UNAUTHORIZED') throw error;
      this.#token ??= this.#configuredToken();
      const configured = await this.#token;
      if (configured === undefined) throw error;
      return await send(configured);
    }
  }

  async #configuredToken(): Promise<string | undefined> {
    const file = (await instanceSettings(this.#options.config))?.get('admin-token-file');
    return file === undefined ? undefined : await this.#cleared(await adminToken(expandHome(file)));
  }

  /** Returns the token if it may go to the instance. */
  async #cleared(token: string | undefined): Promise<string | undefined> {
    await approveRecipient(this.tracker, this.#options);
    return token;
  }
}
