import { PEER_ID_BYTES } from '../../../bittorrent/bep15.ts';
import { mix } from '../../swarms/state-hash.ts';

/**
 * Returns a number of 53 bits for a peer ID. It is stored, so it must never change. A collision concerns only two clients of the same
 * user.
 * @param key only level 3 takes the client's `key` for a part of its identity
 */
export function clientDigest(peerId: string, key = 0): number {
  let low = key;
  let high = ~low;
  for (let at = 0; at < PEER_ID_BYTES; at += 2) {
    const word = wordAt(peerId, at);
    low = mix(low, word);
    high = mix(high, word ^ low);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

export function wordAt(peerId: string, at: number): number {
  return peerId.charCodeAt(at) | (peerId.charCodeAt(at + 1) << 8);
}

/** Clients send by HTTP in hexadecimal what they send by UDP as a number. */
export function keyNumber(key: string | number = 0): number {
  if (typeof key === 'number') return key | 0;
  if (HEXADECIMAL_KEY.test(key)) return Number.parseInt(key, 16) | 0;
  let digest = 0;
  for (let at = 0; at < key.length; at++) digest = mix(digest, key.charCodeAt(at));
  return digest;
}

const HEXADECIMAL_KEY = /^[0-9a-f]{1,8}$/i;

/**
 * Returns true for the clients that may be built on libtorrent 2: itself, qBittorrent from 4.4 on and Deluge 2. They choose a
 * random peer ID for each torrent. So if such an ID appears with two info-hashes, these belong to one hybrid torrent.
 *
 * libtorrent has done so since version 1.1.7 (`m_peer_id` in its src/torrent.cpp). With an older one, or with a
 * fingerprint of all 20 bytes, all torrents of the client would be taken for one.
 */
export function namesOneTorrent(peerId: string): boolean {
  return BUILT_ON_LIBTORRENT_2.test(peerId);
}

const BUILT_ON_LIBTORRENT_2 = /^-(?:LT2|qB(?:4[4-9]|[5-9])|DE2)/;

/** Returns true for Transmission before version 4. It takes a new peer ID whenever a torrent resumes, but keeps its `key`. */
export function changesPeerIdAtResume(peerId: string): boolean {
  return OLD_TRANSMISSION.test(peerId);
}

const OLD_TRANSMISSION = /^-TR[23]/;

/** Returns true for rTorrent. If its user asks for an announce after `started` has failed, it sends a regular one instead. */
export function mayOmitStarted(peerId: string): boolean {
  return peerId.startsWith('-lt');
}

/** Compares the parts of two peer IDs that name the program and its version. */
export function isSameProgram(one: string, other: string): boolean {
  return one.startsWith(other.slice(0, PROGRAM_BYTES));
}

const PROGRAM_BYTES = 8;
