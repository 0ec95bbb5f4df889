/** Trial folders, the work folder of an update, and unfinished files. */
const OWN_NAME = /^\.swarmkeeper-|^\..+\.swarmkeeper$|\.swarmkeeper-part$/;

/** Returns whether a name is one that peers use for their work among the user's files. It is never shared. */
export function isOwnName(name: string): boolean {
  return OWN_NAME.test(name);
}
