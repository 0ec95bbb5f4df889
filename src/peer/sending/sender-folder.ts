// Files of equal names show by their folder where they come from. A stranger chose the name of that folder.

const MAX_SENDER_CHARACTERS = 50;

export interface Sender {
  /** Its name, as it claims. */
  readonly from: string;
  readonly host: string;
}

export function folderOfSender(name: string): string {
  const harmless = [...name.replace(/[^\p{L}\p{N}._-]/gu, '_')].slice(0, MAX_SENDER_CHARACTERS).join('');
  // Windows drops a dot at the end.
  return `from-${harmless.replace(/\.$/, '_')}`;
}

/** Returns a folder that none of the other senders gets. Clones have the same name, and so has an impostor. */
export function folderAmong({ from, host }: Sender, others: readonly Sender[]): string {
  const folder = folderOfSender(from);
  const hasNamesake = others.some(
    (other) => other.host !== host && folderOfSender(other.from).toLowerCase() === folder.toLowerCase(),
  );
  return hasNamesake ? `${folder}-${host.replace(/[^\w.]/g, '_')}` : folder;
}
