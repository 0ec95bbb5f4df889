// Imports run one way: cli -> api -> tracker, sharing -> peer -> cluster -> net -> runtime, bittorrent.
const layer = (name) => `^src/${name}/`;
/** Shared by the API, the command line and the pages. */
const SCHEMAS = '^src/api/.*schemas\\.ts$';
/** Declares the columns of the list of contents for all of them. It imports nothing. */
const CONTENT = '^src/tracker/base/content\\.ts$';
/** The same for the published torrents. */
const CATALOGUE = '^src/tracker/base/catalogue\\.ts$';
/** The records of a private tracker and their limits. It imports nothing. */
const USER_RECORDS = '^src/tracker/base/user-records\\.ts$';
/** The numbers that a peer shares with its API and its pages. It imports nothing. */
const PEER_LIMITS = '^src/sharing/base/limits\\.ts$';
/** Pages and commands say in the same words what a copy lacks. */
const LACKS = '^src/peer/base/lacks\\.ts$';
const RATIO = '^src/sharing/base/ratio\\.ts$';
/** The numbers of an instance's events. It imports nothing. */
const EVENT_LIMITS = '^src/api/event-limits\\.ts$';
/** The types of the library. It imports nothing, so that the package needs no other declarations. */
const PEER_CONTROL = '^src/sharing/base/peer-control\\.ts$';
/** Makes untrusted text harmless, wherever it is shown. */
const VISIBLE_TEXT = '^src/runtime/text/visible-text\\.ts$';
/** Pages and commands show dates and unknown sizes alike. These files import nothing. */
const SHOWN_VALUES = '^src/(runtime/text/local-time|bittorrent/known-left)\\.ts$';
/** Parses and formats addresses, without I/O. */
const ADDRESS = '^src/net/address\\.ts$';
/** Quotes the words of a command. It imports nothing. */
const SHELL_COMMAND = '^src/runtime/text/shell-command\\.ts$';
/** Pages and commands read magnet links alike. */
const MAGNET = '^src/bittorrent/(magnet|info-hash)\\.ts$';
/** The warnings that `status` and the pages share. */
const WARNINGS = '^src/api/warnings/';
const TORRENT_COMMAND = '^src/api/torrent-command\\.ts$';
const PATIENT_REMOVAL = '^src/api/patient-removal\\.ts$';
const forbid = (from, to) => ({
  name: `${from}-does-not-import-${to.join('-')}`,
  severity: 'error',
  from: { path: layer(from) },
  to: { path: to.map(layer), pathNot: ADDRESS },
});

/**
 * The layers of these folders, from the bottom up. Each imports only those before it, types included.
 * Layers in one entry, such as 'a|b', do not import each other.
 */
const LAYERS = {
  tracker: ['base', 'swarms', 'state', 'answering', 'forwarding', 'front-ends', 'db-manager', 'threads', 'assembly'],
  'tracker/db-manager': ['sql', 'users', 'migrations|catalogue', 'tables', 'loading|listing|dumps|backup'],
  'tracker/threads': ['inspection|https|readers', 'serve'],
  peer: ['base', 'disk', 'store', 'swarm', 'discovery', 'content'],
  'peer/store': [
    'base',
    'database',
    'messages',
    'pool|ownership',
    'pieces|hashing|reading|reuse|create-torrent',
    'writing|pool-work',
  ],
  sharing: [
    'base',
    'machines',
    'versions',
    'urls|update',
    'entries',
    'feeds|follow',
    'paths',
    'send',
    'classroom',
    'items',
  ],
  cli: ['terminal', 'options', 'tracker-client|processes', 'instance|peer', 'admin|service'],
};

function layerRules([folder, layers]) {
  return layers.map((names, at) => ({
    name: `${folder}/${names}-imports-only-lower-layers`,
    severity: 'error',
    from: { path: layer(`${folder}/(${names})`) },
    to: { path: layer(`${folder}/(${layers.slice(at).join('|')})`), pathNot: layer(`${folder}/$1`) },
  }));
}

const allInLayers = (folder, ...entryPoints) => ({
  name: `${folder}-files-lie-in-a-layer`,
  severity: 'error',
  from: {},
  to: { path: layer(folder), pathNot: [layer(`${folder}/(${LAYERS[folder].join('|')})`), ...entryPoints] },
});

const CLIENT = '^src/peer/client\\.ts$';
const STORE_ENTRY_POINTS = '^src/peer/store/(storage|content-storage|placed-content)\\.ts$';
const TRACKER_ENTRY_POINTS = '^src/tracker/(tracker|start-tracker)\\.ts$';

module.exports = {
  forbidden: [
    { name: 'no-circles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'no-undeclared-packages',
      severity: 'error',
      // The program is bundled, so it may import dev dependencies. This tool cannot resolve vite, which the pages import.
      from: { pathNot: '^web/' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown', 'unknown'] },
    },
    {
      name: 'pages-know-the-api-by-its-schemas',
      severity: 'error',
      from: { path: '^web/src/' },
      to: {
        path: '^(src|sim|test|bench)/',
        pathNot: [
          SCHEMAS,
          CONTENT,
          CATALOGUE,
          PEER_LIMITS,
          LACKS,
          RATIO,
          VISIBLE_TEXT,
          SHOWN_VALUES,
          ADDRESS,
          WARNINGS,
          TORRENT_COMMAND,
          PATIENT_REMOVAL,
          SHELL_COMMAND,
          MAGNET,
        ],
      },
    },
    {
      name: 'warnings-run-in-a-browser',
      severity: 'error',
      from: { path: [WARNINGS, TORRENT_COMMAND, PATIENT_REMOVAL] },
      to: { pathNot: [WARNINGS, SCHEMAS, ADDRESS, SHELL_COMMAND, '^src/cluster/waiting-text\\.ts$'] },
    },
    {
      name: 'schemas-import-declarations-only',
      severity: 'error',
      from: { path: SCHEMAS },
      to: { pathNot: ['^node_modules/zod/', SCHEMAS, CONTENT, CATALOGUE, USER_RECORDS, PEER_LIMITS, EVENT_LIMITS] },
    },
    {
      name: 'declarations-import-nothing',
      severity: 'error',
      from: { path: [CONTENT, CATALOGUE, USER_RECORDS, PEER_LIMITS, EVENT_LIMITS, PEER_CONTROL] },
      to: {},
    },
    {
      name: 'commands-and-routes-use-the-client-through-sharing',
      severity: 'error',
      from: { path: '^src/', pathNot: layer('(peer|sharing)') },
      to: { path: layer('peer') },
    },
    {
      name: 'only-items-assembles-a-peer',
      severity: 'error',
      from: { path: '^src/', pathNot: layer('sharing/items') },
      to: { path: '^src/sharing/items/peer\\.ts$' },
    },
    ...Object.entries(LAYERS).flatMap(layerRules),
    allInLayers('peer', CLIENT),
    {
      name: 'peer-layers-do-not-import-the-client',
      severity: 'error',
      from: { path: layer('peer') },
      to: { path: CLIENT },
    },
    allInLayers('peer/store', STORE_ENTRY_POINTS),
    {
      name: 'store-layers-do-not-import-its-entry-points',
      severity: 'error',
      from: { path: layer('peer/store/[^/]+') },
      to: { path: STORE_ENTRY_POINTS },
    },
    allInLayers('sharing'),
    allInLayers('tracker', TRACKER_ENTRY_POINTS),
    // The DB Manager stands beside the way of an announce.
    forbid('tracker/db-manager', ['tracker/answering', 'tracker/forwarding', 'tracker/front-ends']),
    {
      name: 'tracker-layers-do-not-import-its-entry-points',
      severity: 'error',
      from: { path: layer('tracker/[^/]+'), pathNot: layer('tracker/assembly') },
      to: { path: TRACKER_ENTRY_POINTS },
    },
    {
      name: 'programs-do-not-import-pages',
      severity: 'error',
      from: { path: '^src/' },
      to: { path: '^web/' },
    },
    {
      name: 'bittorrent-does-no-io',
      severity: 'error',
      from: { path: layer('bittorrent') },
      to: { dependencyTypes: ['core', 'npm', 'npm-dev'] },
    },
    forbid('runtime', ['bittorrent', 'net', 'cluster', 'tracker', 'peer', 'sharing', 'api', 'cli']),
    {
      name: 'bittorrent-takes-only-the-error-base-from-runtime',
      severity: 'error',
      from: { path: layer('bittorrent') },
      to: { path: layer('runtime'), pathNot: '^src/runtime/coded-error\\.ts$' },
    },
    forbid('bittorrent', ['net', 'cluster', 'tracker', 'peer', 'sharing', 'api', 'cli']),
    forbid('net', ['cluster', 'tracker', 'peer', 'sharing', 'api', 'cli']),
    forbid('cluster', ['bittorrent', 'tracker', 'peer', 'sharing', 'api', 'cli']),
    forbid('tracker', ['peer', 'sharing', 'api', 'cli']),
    forbid('peer', ['tracker', 'sharing', 'api', 'cli']),
    forbid('sharing', ['tracker', 'api', 'cli']),
    forbid('api', ['cli']),
  ],
  options: {
    // swc also sees the imports of types; test/smoke/import-rules.test.ts plants some.
    // It cannot parse `using`. Only tests use it, and they may import anything.
    parser: 'swc',
    exclude: { path: '\\.(test|conformance)\\.ts$|/testing/' },
    doNotFollow: { path: 'node_modules' },
    enhancedResolveOptions: {
      extensions: ['.ts', '.tsx', '.js'],
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
    },
  },
};
