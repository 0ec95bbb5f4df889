// The followers of a folder meet its publisher in a swarm without a content, and so do the machines that want one file
// from a web server. The list of contents leaves such swarms out.

/** Ends the info-hash of each of them. It is "sk-vers1" in ASCII. */
export const VERSION_SWARM_END = '736b2d7665727331';

/** Returns the info-hash of the swarm for a publisher's key, or for the SHA-256 of a file. All are in hex. */
export function versionSwarmOf(key: string): string {
  return key.slice(0, 40 - VERSION_SWARM_END.length) + VERSION_SWARM_END;
}

export function isVersionSwarm(sha1: string): boolean {
  return sha1.endsWith(VERSION_SWARM_END);
}
