import { unescape as percentDecoded } from 'node:querystring';
import { isLoopback } from '../../../net/address.ts';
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
