/** Names the program behind a peer ID, by the conventions of BEP 20. A client can claim any name. */

/** The two letters of IDs such as `-qB5020-`. */
const NAMES: Readonly<Record<string, string>> = {
  AZ: 'Vuze',
  BC: 'BitComet',
  BI: 'BiglyBT',
  BT: 'BitTorrent',
  DE: 'Deluge',
  FD: 'Free Download Manager',
  FW: 'FrostWire',
  KT: 'KTorrent',
  LT: 'libtorrent',
  lt: 'rTorrent with libTorrent',
  MO: 'MonoTorrent',
  PI: 'PicoTorrent',
  qB: 'qBittorrent',
  SD: 'Xunlei',
  SK: 'Swarmkeeper',
  TR: 'Transmission',
  UM: 'µTorrent Mac',
  UT: 'µTorrent',
  UW: 'µTorrent Web',
  WD: 'WebTorrent Desktop',
  WW: 'WebTorrent',
  XL: 'Xunlei',
};

/**
 * Returns a name and version such as `qBittorrent 5.0.2`, or `unknown`. Of the ID itself, only ASCII letters and digits reach the
 * result, so it is safe to show.
 */
export function clientNameOf(peerId: Uint8Array): string {
  const text = String.fromCharCode(...peerId);
  const [, code, digits] = /^-([A-Za-z]{2})([0-9A-Za-z]{4})-/.exec(text) ?? [];
  if (code !== undefined) return `${NAMES[code] ?? code} ${versionOf(code, digits)}`;
  const [, letters, ...numbers] = /^(A2-|M)(\d{1,2})-(\d{1,2})-(\d{1,2})-/.exec(text) ?? [];
  if (letters !== undefined) return `${letters === 'M' ? 'BitTorrent' : 'aria2'} ${numbers.join('.')}`;
  const [, tixati] = /^TIX(\d{4})/.exec(text) ?? [];
  return tixati === undefined ? 'unknown' : `Tixati ${withoutZero(tixati.slice(0, 2))}.${tixati.slice(2)}`;
}

function versionOf(code: string, digits: string): string {
  if (code === 'BC') return `${withoutZero(digits.slice(0, 2))}.${digits.slice(2)}`;
  if (code === 'WW' || code === 'WD') return [digits.slice(0, 2), digits.slice(2)].map(withoutZero).join('.');
  // Before release 4, Transmission had versions such as 2.94.
  if (code === 'TR' && digits < '4') return `${digits[0]}.${digits.slice(1, 3)}`;
  // The last character is a build or a kind of release. Letters continue the digits: `0D8` is 0.13.8.
  return Array.from(digits.slice(0, 3), (digit) => Number.parseInt(digit, 36)).join('.');
}

function withoutZero(digits: string): string {
  return digits.replace(/^0/, '');
}
