// The schemas of the JSON of a peer's API, gathered from a file for each topic. The server uses them for validation and documentation,
// the pages for parsing. These files import nothing but zod, other schemas and the peer's limits, so that the pages can bundle them.

export * from '../../sharing/base/limits.ts';
export * from './content-schemas.ts';
export * from './event-schemas.ts';
export * from './field-schemas.ts';
export * from './share-schemas.ts';
export * from './status-schemas.ts';
