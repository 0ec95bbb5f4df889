import { EventSource } from 'eventsource';
import { authorization } from '../api/api-client.ts';

/** Opens a stream of server-sent events. The browser's own EventSource could send the token only in the URL, which proxies log. */
export function openEvents(url: string): EventSource {
  const headers = authorization();
  return new EventSource(url, {
    fetch: (input, init) => fetch(input, { ...init, headers: { ...init.headers, ...headers } }),
  });
}
