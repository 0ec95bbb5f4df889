import { InvalidArgumentError } from '@commander-js/extra-typings';

export const NO_ORIGIN = 'none';

/** Collects the values of `--websocket-origin`, in the form in which browsers send them. */
export function websocketOrigins(value: string, previous: readonly string[] = []): string[] {
  const origin = value === NO_ORIGIN ? NO_ORIGIN : originOf(value);
  if (previous.some((each) => (each === NO_ORIGIN) !== (origin === NO_ORIGIN))) {
    throw new InvalidArgumentError('Give either none or sites, not both.');
  }
  return [...previous, origin];
}

function originOf(value: string): string {
  const url = URL.parse(value);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/` || url.host.includes('*')) {
    throw new InvalidArgumentError('Give one site without a path, such as https://films.example, or none.');
  }
  return url.origin;
}
