import { addressBehind, type ClientOf, senderOf } from './client-address.ts';
import { HostNames } from './host-names.ts';
import { ReadAccess } from './read-access.ts';
import { TokenCheck } from './token-check.ts';

/** Who may use the API. All of it can change while it runs. */
export interface AccessSettings {
  /** Required for every change. Without one, only the user who runs this process can make changes, from this machine. */
  readonly adminToken?: string | undefined;
  /**
   * Addresses and networks (CIDR) of clients that may read everything. If there are any, or a viewer token, all other clients without a token
   * can read nothing.
   */
  readonly viewers?: readonly string[] | undefined;
  /** Clients without a token can read nothing even if there are no `viewers`. */
  readonly isClosed?: boolean | undefined;
  /** Allows a client to read everything, like an address in `viewers`. */
  readonly viewerToken?: string | undefined;
  /** Host names that browsers may use in addition to those of this machine. */
  readonly allowHosts?: readonly string[] | undefined;
}

/** Where the API runs. */
export interface ApiContext {
  /** Addresses on which the server listens. */
  readonly clientHosts: () => readonly string[];
  /** Accepted like the admin token, for programs and pages of the same user (`local-token.ts`). */
  readonly localToken?: string | undefined;
  readonly clientOf?: ClientOf;
  /** Returns true if the tracker is private. Strangers can then read nothing. */
  readonly isPrivate?: () => boolean;
}

/** Decides who may use the API of an instance, and under which names. */
export class ApiAccess {
  readonly tokens: TokenCheck;
  readonly hosts: HostNames;
  readonly readers: ReadAccess;

  constructor({ clientHosts, localToken, clientOf = senderOf, isPrivate }: ApiContext, settings: AccessSettings) {
    this.tokens = new TokenCheck({ local: localToken }, addressBehind(clientOf));
    this.hosts = new HostNames(clientHosts);
    this.readers = new ReadAccess(this.tokens, clientOf, isPrivate);
    this.change(settings);
  }

  /** Applies to every request from now on. */
  change({ adminToken, viewerToken, viewers, isClosed, allowHosts }: AccessSettings): void {
    this.tokens.change({ admin: adminToken, viewer: viewerToken });
    this.hosts.allow(allowHosts);
    this.readers.allow(viewers, isClosed);
  }
}
