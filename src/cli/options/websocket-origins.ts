import { InvalidArgumentError } from '@commander-js/extra-typings';
import type { WebSocketSettings } from '../../tracker/base/configuration.ts';

const NONE = 'none';

/** Collects the values of `--websocket-origin`, in the form in which browsers send them. */
export function websocketOrigins(value: string, previous: readonly string[] = []): string[] {
  const origin = value === NONE ? NONE : originOf(value);
  if (previous.some((each) => (each === NONE) !== (origin === NONE))) {
    throw new InvalidArgumentError('Give either none or sites, not both.');
  }
  return [...previous, origin];
}

export function webSocketSettingsOf(options: {
  readonly websocketOrigin?: readonly string[] | undefined;
  readonly addressSockets?: number | undefined;
}): WebSocketSettings {
  return {
    origins: options.websocketOrigin?.filter((origin) => origin !== NONE),
    socketsPerSource: options.addressSockets,
  };
}

function originOf(value: string): string {
  const url = URL.parse(value);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/` || url.host.includes('*')) {
    throw new InvalidArgumentError('Give one site without a path, such as https://films.example, or none.');
  }
  return url.origin;
}
