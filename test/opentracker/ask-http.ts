import { connect } from 'node:net';
import type { HttpReply } from '../harness/raw-connection.ts';

/** Sends one request as it is. Unlike `exchange`, this accepts the HTTP/1.0 in which opentracker sends some replies. */
export async function askHttp(port: number, request: string): Promise<HttpReply> {
  const socket = connect({ host: '127.0.0.1', port });
  socket.write(request, 'latin1');
  let received = Buffer.alloc(0);
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk]);
    const end = received.indexOf('\r\n\r\n');
    if (end < 0) continue;
    const [first, ...lines] = received.toString('latin1', 0, end).split('\r\n');
    const headers = new Map(lines.map((line) => line.split(': ')).map(([name, value]) => [name.toLowerCase(), value]));
    const body = received.subarray(end + 4);
    if (body.length >= Number(headers.get('content-length') ?? 0)) {
      return { status: Number(first.split(' ')[1]), headers, body };
    }
  }
  throw new Error(`no whole reply to ${JSON.stringify(request)}: ${JSON.stringify(received.toString('latin1'))}`);
}
