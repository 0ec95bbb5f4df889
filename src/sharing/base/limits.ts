// Numbers that the peer, the schemas of its API and its pages agree on. Import nothing here, so that the pages can bundle this file.

/** Maximum number of folder entries to list. */
export const MAX_ENTRIES = 5_000;
/** Time that a transfer sample covers. */
export const SAMPLE_MS = 1_000;
/** Maximum number of transfer samples: the last ten minutes. */
export const MAX_SAMPLES = 600;

export const HIGHEST_PORT = 65_535;
/** TCP port of links, unless it is taken or the user chooses another. */
export const DEFAULT_LINK_PORT = 7071;

/** Byte in a piece map for a piece that the peer has. */
export const PIECE_HERE = 255;
/** Byte for a piece that is being downloaded. */
export const PIECE_ACTIVE = 254;
/** Largest byte for a missing piece, which is the number of connected peers that have it. */
export const MAX_AVAILABILITY = 253;

/** A target of sending, as `../machines/targets.ts` describes it. An IP address may have a zone. */
export const TARGET_PATTERN = /^[\w.:%-]{1,100}(?:@[0-9a-f]{16}(?:-[0-9a-f]{8})?)?$/;

/** Maximum number of ticks, or of dropped files, in the request of a preview. */
export const MAX_TICKS = 50_000;
/** What a preview knows about a file. Each is one bit of a number. */
export const MARK = { unticked: 1, new: 2, changed: 4, secret: 8, received: 16, link: 32, folder: 64 } as const;
