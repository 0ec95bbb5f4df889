// Files and folders in which other programs keep passwords and private keys. They are the user's to share, so they are only named.

const NAMES = [
  ...['.ssh', '.gnupg', '.aws', '.azure', '.kube', '.password-store'],
  ...['.netrc', '.npmrc', '.pypirc', '.pgpass', '.my.cnf', '.git-credentials', '.vault-token', '.htpasswd'],
  ...['id_rsa', 'id_dsa', 'id_ecdsa', 'id_ed25519', '.env'],
];
/** By the pattern of `--exclude` that matches them. */
const KINDS: ReadonlyMap<string, RegExp> = new Map([
  ['.env.*', /^\.env\.(?!(?:example|sample|template|dist)$)/],
  ['*.kdbx', /\.kdbx$/],
  ['*.tfstate', /\.tfstate$/],
]);

/** Returns the pattern of `--exclude` that leaves out a well-known secret; undefined for other names. */
export function secretPattern(name: string): string | undefined {
  if (NAMES.includes(name)) return name;
  for (const [pattern, kind] of KINDS) if (kind.test(name)) return pattern;
  return undefined;
}
