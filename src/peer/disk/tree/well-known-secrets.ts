// Files and folders in which other programs keep passwords and private keys. They are the user's to share, so they are only named.

const NAMES: ReadonlySet<string> = new Set([
  ...['.ssh', '.gnupg', '.aws', '.azure', '.kube', '.password-store'],
  ...['.netrc', '.npmrc', '.pypirc', '.pgpass', '.my.cnf', '.git-credentials', '.vault-token', '.htpasswd'],
  ...['id_rsa', 'id_dsa', 'id_ecdsa', 'id_ed25519', '.env'],
]);
const EXTENSIONS = ['.kdbx', '.tfstate'];
const ENV_VARIANT = /^\.env\.(?!(?:example|sample|template|dist)$)/;

/** Returns the pattern of `--exclude` that leaves out a well-known secret; undefined for other names. */
export function secretPattern(name: string): string | undefined {
  if (NAMES.has(name)) return name;
  if (ENV_VARIANT.test(name)) return '.env.*';
  const extension = EXTENSIONS.find((each) => name.endsWith(each));
  return extension && `*${extension}`;
}
