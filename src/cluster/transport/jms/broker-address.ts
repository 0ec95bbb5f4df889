import { unescape as percentDecoded } from 'node:querystring';
import { isLoopback } from '../../../net/address.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { readUserText } from '../../../runtime/files/user-text.ts';
import { TransportError } from '../member-transport.ts';

/** Where a broker listens. */
export interface BrokerAddress {
  /** As in messages for the operator. Contains no password. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
  /** The virtual host of RabbitMQ, if the URL names one. */
  readonly vhost?: string;
}

export interface BrokerLogin {
  readonly user: string;
  readonly password: string;
}

/** How to be admitted by the brokers. */
export interface BrokerAccess {
  /** Without one, the instance logs in as anonymous. */
  readonly login?: BrokerLogin | undefined;
  /** Certificates of the authorities to trust instead of the system's, as PEM. */
  readonly ca?: string | undefined;
}

export const LOGIN_VARIABLE = 'SWARMKEEPER_BROKER_LOGIN';
const PORTS = { 'amqp:': 5672, 'amqps:': 5671 } as const;
/** A login file is one line. Anything much longer is some other file. */
const LONGEST_FILE_BYTES = 4096;

/**
 * Parses the URL of a broker: `amqp://HOST[:PORT]`, or `amqps://` for TLS. For RabbitMQ, `/VHOST` may follow.
 * @throws {TransportError} EINVAL, with a message for the operator
 */
export function parseBroker(text: string): BrokerAddress {
  const refuse = (reason: string) => new TransportError('EINVAL', reason);
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !(url.protocol in PORTS) || url.hostname === '') {
    throw refuse('a broker is given as amqp://HOST:PORT, or as amqps://HOST:PORT for TLS');
  }
  if (url.username !== '' || url.password !== '') {
    throw refuse(
      `other users of this machine can read a password in a URL: put USER:PASSWORD into a file, or into ${LOGIN_VARIABLE}`,
    );
  }
  const path = url.pathname === '/' ? '' : url.pathname;
  if (path.lastIndexOf('/') > 0 || url.search !== '' || url.hash !== '') {
    throw refuse(
      `the URL of a broker ends after the port, or after RabbitMQ's virtual host: ${url.protocol}//${url.host}/NAME`,
    );
  }
  const protocol = url.protocol as keyof typeof PORTS;
  return {
    url: `${protocol}//${url.host}${path}`,
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: url.port === '' ? PORTS[protocol] : Number(url.port),
    tls: protocol === 'amqps:',
    ...(path !== '' && { vhost: percentDecoded(path.slice(1)) }),
  };
}

/** Returns true if only programs on this machine can reach the broker. */
export function isLocalBroker({ host }: BrokerAddress): boolean {
  return host === 'localhost' || isLoopback(host);
}

/**
 * Reads `USER:PASSWORD` from the file, or else from SWARMKEEPER_BROKER_LOGIN. Returns undefined if neither is given.
 * @throws {TransportError} BAD_LOGIN if the file cannot be read or the text has another form
 */
export function readBrokerLogin(file: string | undefined, environment: NodeJS.ProcessEnv): BrokerLogin | undefined {
  if (file === undefined) {
    const given = environment[LOGIN_VARIABLE];
    return given === undefined || given === '' ? undefined : parseLogin(given, LOGIN_VARIABLE);
  }
  let text: string;
  try {
    ({ text } = readUserText(file, { maxBytes: LONGEST_FILE_BYTES, isExact: true }));
  } catch (cause) {
    const why = fileProblem(cause as Error);
    throw new TransportError('BAD_LOGIN', `cannot read the broker's login from ${file}: ${why}`, { cause });
  }
  return parseLogin(text, file);
}

function parseLogin(text: string, source: string): BrokerLogin {
  // Empty lines do not count. A space at the end of the line belongs to the password.
  const line = text.replace(/^\s*\n|\r?\n\s*$/g, '');
  const colon = line.indexOf(':');
  if (colon < 1 || colon === line.length - 1 || /[\r\n]/.test(line)) {
    throw new TransportError('BAD_LOGIN', `${source} must contain one line: USER:PASSWORD`);
  }
  return { user: line.slice(0, colon), password: line.slice(colon + 1) };
}
