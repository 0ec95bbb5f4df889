/** The parameters of the API's filter for rows. */
export type RowsFilter = Partial<Record<'sha1' | 'id' | 'host' | 'port', string>>;

/** The IDs of peers have this many digits. Shorter and longer numbers are the beginnings of info hashes. */
const PEER_ID = /^\d{13,19}$/;
const SHA1_START = /^[0-9a-f]{1,40}$/i;
const IPV4 = /^((?:\d{1,3}\.){3}\d{1,3})(?::(\d{1,5}))?$/;
const IPV6 = /^\[([0-9a-f]*:[0-9a-f:.]+)\](?::(\d{1,5}))?$/i;

/** Reads an info hash or its beginning, a peer's ID, or an address with or without a port. Returns undefined for other text. */
export function rowsFilter(term: string): RowsFilter | undefined {
  if (term === '') return {};
  if (PEER_ID.test(term)) return { id: term };
  if (SHA1_START.test(term)) return { sha1: term.toLowerCase() };
  const [, typed, port] = IPV4.exec(term) ?? IPV6.exec(term.startsWith('[') ? term : `[${term}]`) ?? [];
  const host = typed === undefined ? undefined : storedHost(typed);
  return host === undefined ? undefined : { host, ...(port !== undefined && { port }) };
}

/** An IPv6 address has many spellings. The table has the shortest, as URLs do. */
function storedHost(typed: string): string | undefined {
  const url = `http://${typed.includes(':') ? `[${typed}]` : typed}`;
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : undefined;
}
