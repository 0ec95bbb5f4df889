import type { FastifyInstance } from 'fastify';
import { escapeJson } from '../../runtime/text/visible-text.ts';

/**
 * Escapes characters in JSON replies that could control a terminal, for people who use `curl`. Programs still get the exact
 * names.
 */
export function sendHarmlessJson(app: FastifyInstance): void {
  app.addHook('onSend', async (_request, reply, payload) => {
    const isJson =
      typeof payload === 'string' && String(reply.getHeader('content-type')).startsWith('application/json');
    return isJson ? escapeJson(payload) : payload;
  });
}
