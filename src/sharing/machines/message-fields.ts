// Datagrams and channels both carry bencoded dictionaries. One table of fields gives a message its type, its writer and
// its reader.

import { type BencodeDictionary, BencodeError, type BencodeInput, decodeDictionary } from '../../bittorrent/bencode.ts';

/** Longest name or reason, in bytes of UTF-8. Longer ones are cut, so that a message fits into a datagram. */
export const MAX_TEXT_BYTES = 200;
/** What bencoding adds to an entry of a list. */
export const ENTRY_BYTES = 4;

export interface Field<Value> {
  /** In the dictionary. By default it is the field's name. */
  readonly key?: string | undefined;
  readonly isOptional?: true;
  write(value: Value): BencodeInput;
  /** Returns undefined if the value is missing or invalid. */
  read(found: unknown): Value | undefined;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;
type ValueOf<Of> = Of extends Field<infer Value> ? Value : never;
type Optional = { readonly isOptional: true };

/** The message of each kind in a table of kinds. */
export type MessageOf<Kinds extends Record<string, Fields>, Kind extends keyof Kinds = keyof Kinds> = {
  [Each in Kind]: { readonly kind: Each } & Values<Kinds[Each]>;
}[Kind];
type Values<Of> = {
  readonly [Name in keyof Of as Of[Name] extends Optional ? never : Name]: ValueOf<Of[Name]>;
} & { readonly [Name in keyof Of as Of[Name] extends Optional ? Name : never]?: ValueOf<Of[Name]> | undefined };

export function writeFields(fields: Fields, message: Record<string, unknown>): Record<string, BencodeInput> {
  const given = Object.entries(fields).filter(([name]) => message[name] !== undefined);
  return Object.fromEntries(given.map(([name, { key = name, write }]) => [key, write(message[name])]));
}

/**
 * Returns undefined if a required field is missing or invalid. Unknown keys are ignored, so later releases can add
 * fields.
 */
export function readFields(fields: Fields, dictionary: BencodeDictionary): object | undefined {
  const values: Record<string, unknown> = {};
  for (const [name, { key = name, isOptional, read }] of Object.entries(fields)) {
    const value = read(dictionary.get(key));
    if (value !== undefined) values[name] = value;
    else if (!isOptional) return undefined;
  }
  return values;
}

/** Returns undefined if the bytes are not a small dictionary. */
export function dictionaryOf(bytes: Uint8Array): BencodeDictionary | undefined {
  try {
    return decodeDictionary(bytes, { maxDepth: 3, maxValues: 300 });
  } catch (error) {
    if (error instanceof BencodeError) return undefined;
    throw error;
  }
}

export function optional<Value>(field: Field<Value>): Field<Value> & Optional {
  return { ...field, isOptional: true };
}

export function bytes(length?: number, key?: string): Field<Uint8Array> {
  const fits = (found: unknown): found is Uint8Array =>
    found instanceof Uint8Array && found.length === (length ?? found.length);
  return { key, write: (value) => value, read: (found) => (fits(found) ? Uint8Array.from(found) : undefined) };
}

export function integer(key?: string, least = 0, most = Number.POSITIVE_INFINITY): Field<number> {
  const fits = (found: unknown): found is number => typeof found === 'number' && found >= least && found <= most;
  return { key, write: (value) => value, read: (found) => (fits(found) ? found : undefined) };
}

/** It travels as its index, so the order of the values must stay. */
export function oneOf<Value>(values: readonly Value[], key?: string): Field<Value> {
  const read = (found: unknown) => (typeof found === 'number' ? values[found] : undefined);
  return { key, write: (value) => values.indexOf(value), read };
}

export function flag(key?: string): Field<boolean> & Optional {
  return optional({ key, write: Number, read: (found) => (found === undefined ? undefined : found === 1) });
}

export function text(key?: string, maxBytes = MAX_TEXT_BYTES): Field<string> {
  const read = (found: unknown) =>
    found instanceof Uint8Array ? cut(Buffer.from(found).toString('utf8'), maxBytes) : undefined;
  return { key, write: (value) => cut(value, maxBytes), read };
}

/** @param keep returns the entries that count */
export function list<Value>(
  { key, write, read }: Field<Value>,
  keep = (values: readonly Value[]) => values,
): Field<readonly Value[]> {
  const readAll = (found: unknown) => {
    const values = Array.isArray(found) ? found.map(read) : undefined;
    return values?.every((each) => each !== undefined) ? keep(values) : undefined;
  };
  return { key, write: (values) => keep(values).map((each) => write(each)), read: readAll };
}

/** A list of texts, of which only the first ones that fit count. */
export function shortList(key: string | undefined, maxBytes: number): Field<readonly string[]> {
  return list(text(key), (texts) => firstThatFit(texts, maxBytes));
}

export function firstThatFit(texts: readonly string[], maxBytes: number): string[] {
  let total = 0;
  return texts.filter((each) => {
    total += Buffer.byteLength(each) + ENTRY_BYTES;
    return total <= maxBytes;
  });
}

/** Cuts a text between two characters. */
function cut(text: string, maxBytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(maxBytes)).read);
}
