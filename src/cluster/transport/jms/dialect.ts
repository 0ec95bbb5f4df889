/** AMQP 1.0 leaves the names of topics to each broker. */
export interface Dialect {
  /** Returns the address of a topic. */
  topic(name: string): string;
  /** Returns the address of a queue. Only for RabbitMQ, where a subscriber needs a queue of its own: see `createQueue`. */
  readonly queue?: (name: string) => string;
}

/** The exchange of RabbitMQ behind `/topic/NAME`. The members meet there. */
export const EXCHANGE = 'amq.topic';

/** @param properties what the broker says about itself when it accepts a connection */
export function dialectOf({ product, version }: { readonly product?: unknown; readonly version?: unknown }): Dialect {
  if (product === 'RabbitMQ') return String(version).startsWith('3.') ? RABBITMQ_3 : RABBITMQ;
  return product === 'ActiveMQ' ? ACTIVEMQ_CLASSIC : JMS;
}

/** Follows the capability `topic` of a link, as Artemis does. */
const JMS: Dialect = { topic: (name) => name };

/** Ignores the capability, and takes every address without this prefix for a queue. */
const ACTIVEMQ_CLASSIC: Dialect = { topic: (name) => `topic://${name}` };

export const RABBITMQ_3: Dialect = { topic: (name) => `/topic/${name}`, queue: (name) => `/amq/queue/${name}` };

/** Release 4.0 introduced these addresses, and 4.3 refuses the older ones by default. */
const RABBITMQ: Dialect = {
  topic: (name) => `/exchanges/${EXCHANGE}/${encodeURIComponent(name)}`,
  queue: (name) => `/queues/${encodeURIComponent(name)}`,
};
