// Offers, reports and the messages of followers are Swarmkeeper's own, and both sides must speak the same version of
// them. Plain BitTorrent transfers do not depend on it.

/** Raise it when a machine with the present number would misread a message, or mishandle what it asks for. */
export const PROTOCOL = 2;

/** Returns what the user must do about a machine with another protocol. @param release of its program, if known */
export function upgradeAdvice(protocol: number, release?: string): string {
  const its = release === undefined ? 'its release' : `its release ${release}`;
  if (protocol < PROTOCOL) return `${its} is too old to work with this machine; upgrade it`;
  return `${its} is too new to work with this machine; upgrade Swarmkeeper here`;
}
