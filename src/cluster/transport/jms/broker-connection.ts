import { connect as connectPlain, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import rhea, {
  type AmqpError,
  type Connection,
  type EventContext,
  type Receiver,
  type Sender,
  type Session,
} from 'rhea';
import { clientTls, isUntrusted } from '../../../net/client-tls.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { CONNECT_MS, CREDIT, GOODBYE_MS } from './bounds.ts';
import { type BrokerAccess, type BrokerAddress, LOGIN_VARIABLE } from './broker-address.ts';
import { dataOf } from './data-section.ts';
import { type Dialect, dialectOf, RABBITMQ_3 } from './dialect.ts';

/** The broker cannot be used. The message completes the sentence "the broker URL ...". */
export class BrokerError extends CodedError<'BROKER'> {
  override readonly name = 'BrokerError';

  constructor(message: string, options?: ErrorOptions) {
    super('BROKER', message, options);
  }
}

/**
 * A connection to a JMS broker by AMQP 1.0, with the few things that members need: topics, without storage or
 * acknowledgements. Every fault ends it.
 */
export class BrokerConnection {
  /** Resolves when the connection has ended, unless `close` ended it. */
  readonly lost: Promise<BrokerError>;
  /**
   * Set if the broker will keep the queues of this connection: why, and what to do. Completes the sentence "the broker
   * URL ...".
   */
  flaw: string | undefined;
  readonly #address: BrokerAddress;
  readonly #access: BrokerAccess;
  readonly #connection: Connection;
  readonly #socket: Socket;
  readonly #ended = new AbortController();
  #lose!: (reason: BrokerError) => void;
  #over = false;
  #open = false;

  /** Starts connecting. Wait for `opened` before anything else. */
  constructor(address: BrokerAddress, access: BrokerAccess) {
    const { host, port, tls, vhost } = address;
    const { login, ca } = access;
    this.#address = address;
    this.#access = access;
    this.lost = new Promise((resolve) => {
      this.#lose = resolve;
    });
    // rhea would pass all its options on to the socket.
    const connect = (_port: number, _host: string, _options: unknown, ready: () => void) => {
      if (!tls) return connectPlain({ host, port, noDelay: true }, ready);
      const servername = isIP(host) === 0 ? host : '';
      return connectTls({ host, port, servername, secureContext: clientTls({ ca }) }, ready).setNoDelay(true);
    };
    const user = login === undefined ? { username: 'anonymous' } : { username: login.user, password: login.password };
    const place = { host, port, ...(vhost !== undefined && { hostname: `vhost:${vhost}` }) };
    this.#connection = rhea
      .create_container()
      .connect({ ...user, ...place, reconnect: false, connection_details: () => ({ host, port, connect }) });
    this.#socket = (this.#connection as unknown as { socket: Socket }).socket;
    this.#socket.once('close', () => this.#ended.abort());
    this.#watch();
  }

  /** @throws {BrokerError} if the broker is not ready within CONNECT_MS */
  async opened(): Promise<void> {
    await this.#until(this.#next('connection_open'));
    this.#open = true;
    if (this.#address.vhost !== undefined && this.#dialect.queue === undefined) {
      throw this.#refuse('is not RabbitMQ, so it has no virtual hosts: end its URL after the port');
    }
  }

  /**
   * Receives everything that is published on a topic from now on, including what this connection publishes.
   * @throws {BrokerError} if the broker refuses
   */
  async subscribe(topic: string, onMessage: (body: Uint8Array) => void): Promise<void> {
    await this.#receive(await this.#sourceOf(topic), onMessage);
  }

  /**
   * Checks that the broker gives each subscriber of a topic its own copy. One that takes the topic for a queue would
   * let the members meet, but deliver each keepalive to only one of them. Publishes an empty message.
   * @throws {BrokerError}
   */
  async requireTopic(topic: string): Promise<void> {
    // Our own queues at RabbitMQ leave no doubt.
    if (this.#dialect.queue !== undefined) return;
    const receivers: Receiver[] = [];
    const reached = new Set<number>();
    const both = Promise.withResolvers<void>();
    for (const i of [0, 1]) {
      const onMessage = (body: Uint8Array) => {
        if (body.length === 0 && reached.add(i).size === 2) both.resolve();
      };
      receivers.push(await this.#receive(this.#dialect.topic(topic), onMessage));
    }
    const publisher = this.publisher(topic, () => {});
    publisher.publish(new Uint8Array(0));
    await this.#until(both.promise, () => (reached.size === 0 ? 'delivers nothing' : NO_TOPICS));
    publisher.close();
    for (const receiver of receivers) receiver.close();
  }

  /** @param onReady called when the broker accepts messages, also again after it had paused */
  publisher(topic: string, onReady: () => void): Publisher {
    // Each sender has its own session. Within one, a topic without credit would hold up all others.
    const session = this.#connection.create_session();
    session.begin();
    const target = { address: this.#dialect.topic(topic), capabilities: ['topic'] };
    const sender = session.open_sender({ target, snd_settle_mode: 1 });
    sender.on('sendable', () => {
      if (!this.#over) onReady();
    });
    return new Publisher(session, sender, () => !this.#over);
  }

  /** Ends the connection after everything published has reached the broker, or after GOODBYE_MS. */
  async close(): Promise<void> {
    if (this.#over) return;
    if (!this.#open) {
      this.#over = true;
      this.#socket.destroy(new Error('closed'));
      return;
    }
    const closed = new Promise<void>((resolve) => {
      this.#connection.once('connection_close', () => resolve());
      this.#socket.once('close', () => resolve());
      setTimeout(resolve, GOODBYE_MS).unref();
    });
    this.#over = true;
    this.#connection.close();
    await closed;
    this.#socket.destroy(new Error('closed'));
  }

  /** Ends the connection immediately. */
  abandon(reason: string): void {
    this.#fail(reason);
  }

  get #dialect(): Dialect {
    return dialectOf(this.#connection.properties ?? {});
  }

  async #sourceOf(topic: string): Promise<string> {
    const { queue } = this.#dialect;
    if (queue === undefined) return this.#dialect.topic(topic);
    const { createQueue, isLoginRefused } = await import('./rabbitmq-queue.ts');
    try {
      return queue(await createQueue(this.#address, this.#access, topic, this.#ended.signal));
    } catch (error) {
      const { message } = error as Error;
      if (!isLoginRefused(error as Error)) throw this.#refuse(`does not create a queue for this instance: ${message}`);
      this.flaw = `keeps two queues of each lost connection, because it refuses this user in the virtual host ${this.#address.vhost ?? '/'} by AMQP 0-9-1 (${message}). ${NAME_VHOST}`;
      return RABBITMQ_3.topic(topic);
    }
  }

  async #receive(address: string, onMessage: (body: Uint8Array) => void): Promise<Receiver> {
    const source = { address, capabilities: ['topic'] };
    const receiver = this.#connection.open_receiver({ source, snd_settle_mode: 1, credit_window: CREDIT });
    receiver.on('message', ({ message }: EventContext) => {
      const body: unknown = message?.body;
      if (this.#over || !(body instanceof Uint8Array)) return;
      try {
        onMessage(body);
      } catch (error) {
        // rhea treats whatever is thrown here as a fault of the connection. It is a fault of this program.
        queueMicrotask(() => {
          throw error;
        });
      }
    });
    await this.#until(this.#next('receiver_open'));
    return receiver;
  }

  #watch(): void {
    const connection = this.#connection;
    const refused = ({ error }: EventContext) => this.#fail(this.#explain(error as AmqpError));
    connection.on('connection_error', refused);
    connection.on('session_error', ({ session }: EventContext) => this.#fail(this.#explain(session?.error)));
    connection.on('receiver_error', ({ receiver }: EventContext) => this.#fail(this.#explain(receiver?.error)));
    connection.on('sender_error', ({ sender }: EventContext) => this.#fail(this.#explain(sender?.error)));
    connection.on('connection_close', () => this.#fail('closed the connection'));
    connection.on('disconnected', refused);
    connection.on('protocol_error', (error: Error) => this.#fail(`does not speak AMQP 1.0: ${error.message}`));
    connection.on('error', (error: Error) => this.#fail(`sent something invalid: ${error.message}`));
    // An event without a listener is printed or thrown.
    for (const event of ['session_close', 'receiver_close', 'sender_close']) connection.on(event, () => {});
  }

  #next(event: string): Promise<void> {
    return new Promise((resolve) => this.#connection.once(event, () => resolve()));
  }

  /** Waits for something from the broker, for the loss of the connection, or for CONNECT_MS. */
  async #until(arrival: Promise<void>, whyLate = () => `did not reply within ${CONNECT_MS / 1_000} s`): Promise<void> {
    const late = setTimeout(() => this.#fail(whyLate()), CONNECT_MS).unref();
    const failure = await Promise.race([arrival, this.lost]);
    clearTimeout(late);
    if (failure !== undefined) throw failure;
  }

  #refuse(reason: string): BrokerError {
    this.#fail(reason);
    return new BrokerError(reason);
  }

  #fail(reason: string): void {
    if (this.#over) return;
    this.#over = true;
    // With an error, rhea notices and stops its timers.
    this.#socket.destroy(new Error(reason));
    this.#lose(new BrokerError(reason));
  }

  #explain(error: (AmqpError & NodeJS.ErrnoException) | AmqpError | Error | undefined): string {
    const { condition, description, message, code = '' } = (error ?? {}) as AmqpError & NodeJS.ErrnoException;
    if (condition === 'amqp:unauthorized-access') {
      return this.#open
        ? `does not allow this user to use the topics swarmkeeper.#: ${description}`
        : `refuses the user or the password: check --broker-login-file or ${LOGIN_VARIABLE} (${description})`;
    }
    if (condition !== undefined) {
      // RabbitMQ refuses the last resort of `#sourceOf`, or does not find the queue that it has just created.
      const isOtherVhost = /amqp_address_v1_not_permitted|no queue 'amq\.gen/.test(description ?? '');
      return `reports ${condition}: ${description}${isOtherVhost ? `. ${NAME_VHOST}` : ''}`;
    }
    if (code === 'ECONNREFUSED') return 'does not run: nothing listens there';
    if (code === 'ENOTFOUND') return 'has an unknown host name';
    if (isUntrusted(code)) {
      return `has a certificate that is not trusted (${code}): give its authority with --broker-ca`;
    }
    return message === undefined ? 'closed the connection' : `cannot be reached: ${message}`;
  }
}

/** Sends to one topic. */
export class Publisher {
  readonly #session: Session;
  readonly #sender: Sender;
  readonly #usable: () => boolean;

  constructor(session: Session, sender: Sender, usable: () => boolean) {
    this.#session = session;
    this.#sender = sender;
    this.#usable = usable;
  }

  /** True if the broker takes another message now. */
  get ready(): boolean {
    return this.#usable() && this.#sender.sendable();
  }

  /**
   * Publishes a message. If the publisher is not ready, it waits in memory, so publish only few messages then.
   * @param lifeMs the broker drops the message if it cannot deliver it within this time
   */
  publish(body: Uint8Array, lifeMs?: number): void {
    if (!this.#usable()) return;
    this.#sender.send({ body: rhea.message.data_section(body), ...(lifeMs !== undefined && { ttl: lifeMs }) });
  }

  close(): void {
    if (this.#usable()) this.#session.close();
  }
}

const NAME_VHOST = 'If its default virtual host is not /, add it to the URL: amqp://HOST:PORT/VHOST';
const NO_TOPICS =
  'treats our topics as queues, so each keepalive would reach only one instance: let it treat the addresses swarmkeeper.# as topics, or use another broker';

// rhea would decode whatever strangers publish on our topics. A few bytes can make that take forever, or end the
// connection.
Object.assign(rhea.message, { decode: (message: Uint8Array) => ({ body: dataOf(message) }) });
