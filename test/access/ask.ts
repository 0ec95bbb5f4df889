import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';

/** How a caller reaches an instance. */
export interface Way {
  /** The caller's own address. */
  readonly from?: string;
  readonly host: string;
  readonly port: number;
  readonly isHttps?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Asked {
  readonly method?: string;
  readonly path: string;
  readonly body?: object;
}

/** Sends one request on a connection of its own. Of an event stream it reads only the status. */
export async function ask(
  way: Way,
  { method = 'GET', path, body }: Asked,
  token?: string,
): Promise<{ status: number; body: string }> {
  const json = body === undefined ? '' : JSON.stringify(body);
  const headers = {
    ...way.headers,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(body !== undefined && { 'content-type': 'application/json', 'content-length': json.length }),
  };
  const options = { host: way.host, port: way.port, localAddress: way.from, method, path, headers, agent: false };
  const request = way.isHttps ? httpsRequest({ ...options, rejectUnauthorized: false }) : httpRequest(options);
  const [response] = (await once(request.end(json), 'response')) as [IncomingMessage];
  const isEndless = response.headers['content-type']?.startsWith('text/event-stream');
  if (isEndless) response.destroy();
  return { status: response.statusCode!, body: isEndless ? '' : await text(response) };
}
