import { createHmac } from 'node:crypto';
import { deriveKey, type MemberKey } from '../../../cluster/transport/member-key.ts';
import { type TlsKey, tlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { TlsLink } from '../../../peer/base/encryption/tls-link.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Watchdog } from '../../../runtime/watchdog.ts';
import { ChannelError, type ChannelMessage, ChannelParser, encodeChannelMessage } from './channel-messages.ts';

/** A side that lets more than this pile up is not reading, or is flooding us. */
const MAX_UNSENT_BYTES = 64 * 1024;
const MAX_UNREAD = 500;
/** Without a key, TLS still encrypts with fresh keys, but proves nothing. The short code does that. */
const NO_KEY = Buffer.from('no key');

/** Returns the key of the channels for one invitation. */
export function channelKey(key: MemberKey | null, invitation: Uint8Array): TlsKey {
  return tlsKey(key === null ? NO_KEY : deriveKey(key, '', 'send'), 'channel', invitation);
}

/** The encrypted conversation between the sender of a content and one recipient. */
export class Channel {
  /** Closes when the channel ends. */
  readonly scope: Scope;
  readonly #link: TlsLink;
  /** Both ends know it, and it is different for each connection. */
  readonly #binding: Buffer;
  readonly #unread: ChannelMessage[] = [];
  readonly #silence: Watchdog;
  readonly #changes = new Emitter();

  /** @param silenceMs closes it if nothing arrives for this long */
  constructor(link: TlsLink, silenceMs: number, parent: Scope) {
    this.scope = parent.child();
    this.#link = link;
    this.#binding = link.exported(32, 'EXPORTER-Channel-Binding', new Uint8Array(0));
    this.#silence = new Watchdog(this.scope, silenceMs, () => this.close('the other side is silent'));
    this.scope.logger.debug(`opened a channel with ${this.host}`);
    this.scope.defer(() => {
      link.close();
      this.#changes.emit();
    });
    const parser = new ChannelParser();
    link.start({
      chunk: (bytes) => {
        try {
          this.#arrived(parser.push(bytes));
        } catch (error) {
          if (!(error instanceof ChannelError)) throw error;
          this.close(error.message);
        }
      },
      drained: () => {},
      closed: () => this.close('the connection has ended'),
    });
  }

  get host(): string {
    return this.#link.remote.host;
  }

  /** Shows knowledge of a secret without revealing it. The result is worthless on any other connection (RFC 9266). */
  proofOf(secret: Uint8Array): Buffer {
    return createHmac('sha256', secret).update(this.#binding).digest();
  }

  send(message: ChannelMessage): void {
    if (this.scope.isClosed) return;
    if (this.#link.unsentBytes > MAX_UNSENT_BYTES) this.close('the other side does not read');
    else this.#link.write([encodeChannelMessage(message)]);
  }

  /** Returns the next message. Only one call may wait at a time. @throws {ChannelError} once it is closed */
  async next(): Promise<ChannelMessage> {
    await this.#changes.until(() => this.#unread.length > 0 || this.scope.isClosed);
    if (this.scope.isClosed) throw new ChannelError('the connection has ended');
    return this.#unread.shift()!;
  }

  /** The same for a message that must be of this kind. */
  async expect<Kind extends ChannelMessage['kind']>(kind: Kind): Promise<ChannelMessage & { readonly kind: Kind }> {
    const message = await this.next();
    if (message.kind !== kind) throw new ChannelError(`expected ${kind}, but got ${message.kind}`);
    return message as ChannelMessage & { readonly kind: Kind };
  }

  /** Runs a conversation. Its end, and every violation of the protocol, closes the channel. */
  async talk(conversation: () => Promise<void>): Promise<void> {
    try {
      await conversation();
    } catch (error) {
      if (!(error instanceof ChannelError)) throw error;
      this.close(error.message);
    } finally {
      this.close();
    }
  }

  /** Can be called twice. */
  close(reason = 'the conversation is over'): void {
    if (this.scope.isClosed) return;
    this.scope.logger.debug(`closed the channel with ${this.host}: ${reason}`);
    void this.scope.close();
  }

  #arrived(messages: readonly ChannelMessage[]): void {
    if (messages.length === 0 || this.scope.isClosed) return;
    if (this.#unread.length + messages.length > MAX_UNREAD) throw new ChannelError('too many messages');
    this.#silence.refresh();
    this.#unread.push(...messages.filter(({ kind }) => kind !== 'unknown'));
    this.#changes.emit();
  }
}
