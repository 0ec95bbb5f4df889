import type { EventSource } from 'eventsource';
import { parseReply } from '../api/parse-reply.ts';
import { openEvents } from './open-events.ts';
import { nextAttempt } from './reconnect-policy.ts';

export interface EventStreamOptions<Events> {
  /** Such as `/api/v1/events`. */
  readonly path: string;
  /** Called with the parsed data of each event. */
  readonly on: { readonly [Name in keyof Events]: (data: Events[Name]) => void };
  /** Called when the state of the connection changes. */
  readonly onConnection: (connection: Connection) => void;
  /** Treats the stream as dead after this long without an event, even if TCP still considers it open. */
  readonly silenceMs: number;
  /** Returns the origins of other servers to try. */
  readonly others?: () => readonly string[];
}

export interface Connection {
  /** `connecting` until the very first event. */
  readonly state: 'connecting' | 'live' | 'lost';
  /** Origin of the server; '' is the origin of the page. */
  readonly origin: string;
  /** When this state began, Unix time in milliseconds. */
  readonly since: number;
}

/** Time limit for the first event of a new connection. */
const CONNECT_MS = 4_000;
/** How often a page that is connected to another member checks whether its own instance is back. */
const HOME_CHECK_MS = 10_000;

/**
 * Receives server-sent events. If the connection breaks, it reconnects to the same server or to others until it is closed.
 * Each connection must start with a snapshot.
 * @returns a function that closes the stream
 */
export function openEventStream<Events>(options: EventStreamOptions<Events>): () => void {
  const { path, on, onConnection, silenceMs, others = () => [] } = options;
  let source: EventSource | undefined;
  let connection: Connection = { state: 'connecting', origin: '', since: Date.now() };
  /** Failed attempts since the last event. */
  let failures = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let lastCheckOfHome = 0;

  const connect = (origin: string) => {
    source?.close();
    const opened = openEvents(origin + path);
    source = opened;
    for (const name of Object.keys(on) as (keyof Events & string)[]) {
      opened.addEventListener(name, (event) => {
        if (source !== opened) return;
        heard(origin);
        on[name](parseReply(event.data));
      });
    }
    opened.addEventListener('error', () => {
      if (source === opened) lost();
    });
    restartTimer(CONNECT_MS);
  };

  const heard = (origin: string) => {
    failures = 0;
    if (connection.state !== 'live' || connection.origin !== origin) {
      change('live', origin);
      lastCheckOfHome = Date.now();
    }
    restartTimer(silenceMs);
    if (origin !== '') void lookHome();
  };

  const lost = () => {
    source?.close();
    source = undefined;
    if (connection.state !== 'lost') change('lost', connection.origin);
    const next = nextAttempt(failures++, connection.origin, ['', ...others()]);
    clearTimeout(timer);
    timer = setTimeout(() => connect(next.origin), next.delayMs);
  };

  const restartTimer = (ms: number) => {
    clearTimeout(timer);
    timer = setTimeout(lost, ms);
  };

  /** A reload needs the page's own instance, so switch back as soon as that responds. */
  const lookHome = async () => {
    if (Date.now() - lastCheckOfHome < HOME_CHECK_MS) return;
    lastCheckOfHome = Date.now();
    const reply = await fetch('/theme.js', { method: 'HEAD', cache: 'no-store' }).catch(() => undefined);
    if (reply?.ok && connection.state === 'live' && connection.origin !== '') connect('');
  };

  const change = (state: Connection['state'], origin: string) => {
    connection = { state, origin, since: Date.now() };
    onConnection(connection);
  };

  connect('');
  return () => {
    source?.close();
    source = undefined;
    clearTimeout(timer);
    // So that a check of the page's own instance that is still running does not reconnect.
    connection = { ...connection, state: 'lost' };
  };
}
