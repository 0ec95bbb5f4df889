// A page whose instance dies switches to another one, but it cannot be reloaded. The viewer may replace all instances,
// so the demo offers one address that outlives them, as a load balancer would.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { Instance } from '../instance.ts';
import { HOST } from '../sandbox.ts';

const CHECK_MS = 100;

export interface PageProxy extends Disposable {
  readonly url: string;
}

/** Passes each TCP connection, unchanged, to the instance that `choose` returns. Closes it when that choice changes. */
export async function startPageProxy(choose: () => Instance | undefined): Promise<PageProxy> {
  const server = createServer({ noDelay: true }, (browser) => {
    const instance = choose();
    if (instance === undefined) {
      browser.destroy();
      return;
    }
    const port = Number(new URL(instance.url).port);
    const upstream = connect({ host: HOST, port, noDelay: true });
    forward(browser, upstream);
    forward(upstream, browser);
    const check = setInterval(() => {
      if (choose() !== instance) browser.destroy();
    }, CHECK_MS).unref();
    browser.on('close', () => {
      clearInterval(check);
      upstream.destroy();
    });
  });
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `http://${HOST}:${port}/`, [Symbol.dispose]: () => server.close() };
}

function forward(from: Socket, to: Socket): void {
  from.pipe(to);
  from.on('error', () => to.destroy());
  // An open page must not keep the demo from ending.
  from.unref();
}
