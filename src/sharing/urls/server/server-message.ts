// Many sites refuse a request with status 200 and a few words, such as "Invalid passkey".

import { visibleText } from '../../../runtime/text/visible-text.ts';
import type { WebAddress } from '../typed-url.ts';

/** Shorter values of a request are no secrets, and would match by chance. */
const SECRET_LENGTH = 4;

/**
 * Quotes what the server sends instead of a file, as a part of a sentence.
 * @param body one character for each byte
 */
export function serverMessage(address: WebAddress, body: string): string {
  const text = Buffer.from(body, 'latin1').toString().replaceAll(/\s+/g, ' ').trim();
  if (text === '') return 'the server sends an empty reply';
  const harmless = secretsOf(address).reduce((rest, secret) => rest.replaceAll(secret, '...'), text);
  return `the server says "${visibleText(harmless)}"`;
}

/** A server may repeat them in its message. */
function secretsOf({ url, headers }: WebAddress): string[] {
  const { searchParams, password } = new URL(url);
  const words = Object.values(headers).flatMap((value) => value.split(/[ ;=]/));
  return [...searchParams.values(), password, ...words].filter(({ length }) => length >= SECRET_LENGTH);
}
