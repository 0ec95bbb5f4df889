import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

/** Calls a function of rTorrent over SCGI. @returns its result, which must be a number or a text */
export async function callXmlRpc(host: string, port: number, method: string, args: readonly string[]): Promise<string> {
  const params = args.map((arg) => `<param><value><string>${escaped(arg)}</string></value></param>`);
  const body = `<?xml version="1.0"?><methodCall><methodName>${method}</methodName><params>${params.join('')}</params></methodCall>`;
  const header = `CONTENT_LENGTH\0${Buffer.byteLength(body)}\0SCGI\x001\0`;
  const socket = connect(port, host);
  socket.end(`${header.length}:${header},${body}`);
  const reply = await text(socket);
  const result = /<params>.*<(?:i4|i8|string)>([^<]*)</s.exec(reply)?.[1];
  if (result === undefined) throw new Error(`rTorrent's ${method} failed: ${reply}`);
  return result;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
