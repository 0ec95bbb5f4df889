// A tracker's URL may carry a passkey in its path, its query or its user name. Nothing marks it, so every part counts
// as secret unless it is known to be harmless.

const MASK = '***';
/** A shorter part is likely to occur in a message by chance, and is too short for a passkey. */
const LEAST_SECRET_CHARACTERS = 8;
const URL_PARTS = /^([^/]*\/\/)(?:([^/?#]*)@)?([^/?#]*)([^?#]*)(?:\?([^#]*))?/s;
const HARMLESS = /^(?:announce(?:\.\w{1,4})?)?$/;
const FIELD_NAME = /^[a-z_]{1,15}=/i;

/** Returns the URL with `***` in the place of everything that may be a passkey. */
export function maskedUrl(url: string): string {
  return replaceSecrets(url, () => MASK);
}

/** Masks the possible passkeys of this URL in a text, such as a tracker's message. */
export function withoutPasskeys(text: string, url: string): string {
  const secrets: string[] = [];
  replaceSecrets(url, (secret) => {
    if (secret.length >= LEAST_SECRET_CHARACTERS) secrets.push(secret);
    return secret;
  });
  return secrets.reduce((masked, secret) => masked.replaceAll(secret, MASK), text);
}

function replaceSecrets(url: string, replace: (secret: string) => string): string {
  const parts = URL_PARTS.exec(url);
  if (!parts) return replace(url);
  const [, scheme, login, host, path, query] = parts;
  const hide = (part: string) => (HARMLESS.test(part) ? part : replace(part));
  const hideValue = (field: string) => {
    const name = FIELD_NAME.exec(field)?.[0] ?? '';
    return name + hide(field.slice(name.length));
  };
  const shownLogin = login === undefined ? '' : `${login.split(':').map(replace).join(':')}@`;
  const shownPath = path.split('/').map(hide).join('/');
  const shownQuery = query === undefined ? '' : `?${query.split('&').map(hideValue).join('&')}`;
  return scheme + shownLogin + host + shownPath + shownQuery;
}
