// Failure reasons of a private tracker. Users' tools delete a torrent whose reason has words such as "unregistered", "not found" or
// "unknown". So only `unregistered` may have such words.

export const NO_PASSKEY = 'this tracker is private; use a torrent file from its site, which contains your passkey';
export const WRONG_PASSKEY = 'invalid passkey; download the torrent file from the site again';
export const EXPIRED = 'your passkey has expired; get a new one from the site';
export const DISABLED = 'your account is disabled';
export const WRONG_CLIENT = 'this tracker does not allow your BitTorrent client; see the site for those that it does';
export const NO_LEECHING = 'your account may only seed';
export const TOO_MANY_TORRENTS = 'you are running too many torrents; stop some';

export function tooManyClients(limit: number): string {
  return `you may run this torrent in only ${limit} ${limit === 1 ? 'client' : 'clients'} at a time; stop another one`;
}

export function tooManyDownloads(limit: number): string {
  return `you may download only ${limit} ${limit === 1 ? 'torrent' : 'torrents'} at a time; finish or stop another one`;
}

export function unregistered(reason: string | null): string {
  return reason ? `unregistered torrent: ${reason}` : 'unregistered torrent';
}
