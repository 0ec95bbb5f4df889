import type { FastifyRequest } from 'fastify';
import { NetworkList } from '../../net/proxies/network-list.ts';
import { ApiError } from '../api-errors.ts';
import type { ClientOf } from './client-address.ts';
import { isFromOwnUser } from './local-user.ts';
import type { TokenCheck } from './token-check.ts';

/**
 * Decides who may read. Some clients are always trusted: the user who runs this instance, and root, on this machine; the operator's
 * chosen addresses; and holders of a token.
 */
export class ReadAccess {
  readonly #tokens: TokenCheck;
  readonly #clientOf: ClientOf;
  readonly #isPrivate: () => boolean;
  #viewers = new NetworkList([]);
  #isClosed = false;

  /** @param isPrivate returns true if the tracker is private */
  constructor(tokens: TokenCheck, clientOf: ClientOf, isPrivate = () => false) {
    this.#isPrivate = isPrivate;
    this.#tokens = tokens;
    this.#clientOf = clientOf;
  }

  /**
   * Replaces the addresses and networks (CIDR) that the operator chose.
   * @param isClosed refuses strangers even if there are none
   */
  allow(viewers: readonly string[] = [], isClosed = false): void {
    this.#viewers = new NetworkList(viewers);
    this.#isClosed = isClosed || viewers.length > 0;
  }

  /** Whether strangers are refused. Otherwise they see everything but the addresses of peers. */
  get #isLimited(): boolean {
    return this.#isClosed || this.#tokens.hasViewerToken || this.#isPrivate();
  }

  /** Returns whether the client may see the addresses of peers. */
  async isTrusted(request: FastifyRequest): Promise<boolean> {
    const verdict = await this.#tokens.verdict(request);
    if (verdict === 'right' || verdict === 'reader') return true;
    // The address of the proxy may be a chosen one, and a stranger can write headers that hide who sent a request.
    const client = this.#clientOf(request);
    return (client !== undefined && this.#viewers.has(client)) || (await isFromOwnUser(request));
  }

  /** Refuses strangers if access is limited. @throws {ApiError} UNAUTHORIZED or TOO_MANY_TRIES */
  async check(request: FastifyRequest): Promise<void> {
    if (this.#isLimited) await this.requireTrust(request);
  }

  /** Always refuses strangers. @throws {ApiError} UNAUTHORIZED or TOO_MANY_TRIES */
  async requireTrust(request: FastifyRequest): Promise<void> {
    if (await this.isTrusted(request)) return;
    const verdict = await this.#tokens.verdict(request);
    if (verdict === 'blocked') {
      throw new ApiError(429, 'TOO_MANY_TRIES', 'your address has sent too many wrong tokens; wait a minute');
    }
    throw new ApiError(
      401,
      'UNAUTHORIZED',
      verdict === 'wrong'
        ? 'the token is wrong'
        : 'this instance shows its state only to chosen addresses and to holders of a token',
    );
  }

  /** Refuses strangers the pages too, unless they could sign in there with a token. @throws {ApiError} UNAUTHORIZED */
  async checkPages(request: FastifyRequest): Promise<void> {
    if (!this.#tokens.canSignIn) await this.check(request);
  }
}
