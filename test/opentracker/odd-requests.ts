// The ways in which the HTTP announces of real clients differ from a plain one, and every difference between the trackers that they cause.

/** The parts of an announce. In `fields`, undefined leaves a field out, and null sends its name alone. */
export interface Request {
  readonly path: string;
  readonly fields: Readonly<Record<string, string | null | undefined>>;
  /** Text before and after the fields. */
  readonly before: string;
  readonly after: string;
  readonly version: string;
  readonly headers: string;
  readonly lineEnd: string;
  readonly escapeHash: (infoHash: Uint8Array) => string;
}

export interface Oddity {
  /** Oddities with the same subject exclude each other. */
  readonly subject: string;
  readonly sent: Change;
  /** Why the trackers differ. Then opentracker must treat `means` as we treat `sent`; without `means`, we must refuse the request. */
  readonly why?: string;
  readonly means?: Change;
}

type Change = Partial<Request>;
type Value = Request['fields'][string];

const escapeAll = (infoHash: Uint8Array) => infoHash.toHex().replace(/../g, '%$&');

export const PLAIN: Request = {
  path: '/announce',
  fields: { peer_id: '-XX0001-abcdefghijkl', port: '6881', uploaded: '0', downloaded: '0', left: '5', compact: '1' },
  before: '',
  after: '',
  version: 'HTTP/1.1',
  headers: 'Host: tracker\r\nConnection: close\r\n',
  lineEnd: '\r\n',
  escapeHash: escapeAll,
};

/** Values that both trackers treat alike. */
function alike(name: string, ...values: Value[]): Oddity[] {
  return values.map((value) => ({ subject: name, sent: { fields: { [name]: value } } }));
}

/** Values that opentracker treats in another way than `meaning`. */
function read(name: string, values: Value[], meaning: Value, why: string): Oddity[] {
  return alike(name, ...values).map((oddity) => ({ ...oddity, why, means: { fields: { [name]: meaning } } }));
}

function parts<Part extends keyof Request>(part: Part, ...values: Request[Part][]): Oddity[] {
  return values.map((value) => ({ subject: part, sent: { [part]: value } }));
}

const REFUSES = 'opentracker refuses it, although its meaning is clear';

export const ODDITIES: readonly Oddity[] = [
  ...parts(
    'path',
    '/announce.php',
    '/announce/',
    '//announce',
    '/a',
    '/ann',
    '/announce/x',
    '/announce%20',
    '/announce ',
  ),
  ...parts('path', '/%61nnounce', '/announce.cgi', '/x/announce', '/Announce', '/'),
  ...parts('version', 'HTTP/1.0'),
  ...parts(
    'headers',
    '',
    'Host: tracker\r\nConnection: keep-alive\r\nAccept-Encoding: gzip\r\n',
    'Host: tracker\r\nAccept-Language: en-US,*\r\nUser-Agent: Mozilla/5.0\r\n',
    'Host: tracker\r\nUser-Agent: Mozilla/5.0 (Windows NT 10.0)\r\n',
    'Host: tracker\r\nAccept-Language: *\r\nSec-Fetch-Mode: cors\r\nUser-Agent: node\r\n',
    'Host: tracker\r\nContent-Length: 0\r\n',
    `Host: tracker\r\nCookie: ${'x'.repeat(2_000)}\r\n`,
  ),
  {
    subject: 'headers',
    sent: { headers: 'Host: tracker\r\nAccept-Language: en\r\nUser-Agent: Mozilla/5.0 (X11; Linux x86_64)\r\n' },
    why: 'this is a browser, and any page could make its visitors join a swarm',
  },
  {
    subject: 'headers',
    sent: { lineEnd: '\n' },
    why: 'a proxy in front may find other ends of lines, and so let a client forge the header that names its address',
  },
  ...parts('before', 'uid=7&', 'key=secret&', 'port=1&left=9&', `pad=${'x'.repeat(3_000)}&`),
  ...parts('after', '&', '&supportcrypto=1&redundant=0&corrupt=0', '&x'),
  ...parts(
    'escapeHash',
    (infoHash) => escapeAll(infoHash).toUpperCase(),
    (infoHash) => escapeAll(infoHash).replace(/%(3\d|[46][1-9a-f]|2[bde])/g, decodeURIComponent),
    (infoHash) => infoHash.toHex(),
    (infoHash) => escapeAll(infoHash.subarray(1)),
  ),

  ...alike('peer_id', undefined, '%00'.repeat(20), 'short'),
  ...alike('port', '0', undefined, '65535', '06881', '%36881', '65536', '', 'x'),
  { subject: 'port', sent: { fields: { port: '-1' } }, why: 'opentracker lists port 65535, which is only a guess' },
  ...alike('left', '0', '00', undefined, '-1', '2147483648', '9007199254740991'),
  ...read('left', ['', null], '5', REFUSES),
  ...read('left', ['4294967296'], '5', 'opentracker keeps 32 bits, and takes a client that lacks 4 GiB for a seeder'),
  ...read('left', ['null', 'NaN', 'Infinity', '1.5e10'], '5', 'opentracker takes what it cannot read for a seeder'),
  ...read('left', ['0&left=5'], '5', 'the last value counts for us, but any zero for opentracker'),
  ...alike('event', 'started', 'completed', 'stopped', 'paused', 'empty', '', 'update', 'Started'),
  ...alike('uploaded', undefined, '', '-1', '1.5', 'null', '9'.repeat(30)),
  ...alike('downloaded', undefined, '', 'NaN'),
  ...alike('numwant', '0', '50', '-1', '1000'),
  ...read('numwant', ['', 'all'], '50', REFUSES),
  ...alike('compact', undefined, '2'),
  ...read('compact', ['', 'true'], '1', REFUSES),
  ...read('compact', ['0'], '1', 'opentracker has only the compact form'),
  ...alike('no_peer_id', '1', 'true', ''),
  ...alike('key', '%zz', 'x'.repeat(300), ''),
  ...alike('ip', '192.0.2.1', 'example.org', ''),
  ...alike('ipv6', '2001%3Adb8%3A%3A1'),
  ...alike('trackerid', ''),
];

export function changed(changes: readonly Change[]): Request {
  const fields = Object.assign({}, PLAIN.fields, ...changes.map((change) => change.fields));
  return Object.assign({}, PLAIN, ...changes, { fields });
}

export function formatRequest(request: Request, infoHash: Uint8Array): string {
  const { path, before, after, version, headers, lineEnd } = request;
  const fields = Object.entries(request.fields).flatMap(([name, value]) => {
    if (value === undefined) return [];
    return value === null ? `&${name}` : `&${name}=${value}`;
  });
  const query = `${before}info_hash=${request.escapeHash(infoHash)}${fields.join('')}${after}`;
  return `GET ${path}?${query} ${version}\r\n${headers}\r\n`.replaceAll('\r\n', lineEnd);
}
