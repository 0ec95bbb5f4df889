// What a text that the user typed is, and which parts of it may be secret.

const HARMLESS_PARAMETER = /^(?:download(?:=(?:true|1|yes)?)?|raw=true|inline=false)$/i;

export function isWebUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}

/** Returns a URL without its query and its password, which may be secret, and any other text unchanged. */
export function withoutSecrets(text: string): string {
  return isWebUrl(text) ? text.replace(/[?#].*/s, '').replace(/\/\/[^/]*@/, '//') : text;
}

/** Returns whether a valid URL may carry a permission: a login, or a query. */
export function hasSecrets(url: string): boolean {
  const { username, password } = new URL(url);
  return username + password !== '' || hasSecretQuery(url);
}

/** Any parameter may be a key, except the few with which sites offer a public file for saving. */
export function hasSecretQuery(url: string): boolean {
  const { search } = new URL(url);
  return (
    search !== '' &&
    !search
      .slice(1)
      .split('&')
      .every((each) => HARMLESS_PARAMETER.test(each))
  );
}
