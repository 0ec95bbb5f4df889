import type { CookieJar } from 'tough-cookie';

/** The least that RFC 6265, section 6.1, asks of a client for one domain. */
export const COOKIE_LIMITS = { count: 50, bytes: 4_096 };

/** The cookies of one job, in memory. The library is loaded with the first cookie. */
export class Cookies {
  readonly #onRefused: () => void;
  #jar: CookieJar | undefined;

  /** @param onRefused is told of each cookie beyond `COOKIE_LIMITS` */
  constructor(onRefused: () => void) {
    this.#onRefused = onRefused;
  }

  /**
   * Returns the `Cookie` header for a request.
   * @param typed the user's own header. A cookie from the server replaces one with the same name
   */
  async headerFor(url: URL, typed: string | undefined): Promise<string | undefined> {
    const stored = (await this.#jar?.getCookies(url.href, { sort: true })) ?? [];
    if (stored.length === 0) return typed;
    const names = new Set(stored.map(({ key }) => key));
    const own = typed?.split(/;\s*/).filter((pair) => !names.has(pair.split('=')[0])) ?? [];
    return [...own, ...stored.map((cookie) => cookie.cookieString())].join('; ');
  }

  /** Takes the `Set-Cookie` headers of a reply. Ignores invalid ones, and those for other sites. */
  async store(url: URL, lines: readonly string[] = []): Promise<void> {
    if (lines.length === 0) return;
    const { Cookie, CookieJar } = await import('tough-cookie');
    this.#jar ??= new CookieJar(undefined, { allowSecureOnLocal: false });
    const jar = this.#jar;
    const fitting = lines.filter(({ length }) => length <= COOKIE_LIMITS.bytes).slice(0, COOKIE_LIMITS.count);
    if (fitting.length < lines.length) this.#onRefused();
    for (const line of fitting) {
      const cookie = Cookie.parse(line);
      if (!cookie) continue;
      // It may stand for the user's credentials, which must not follow a redirect to plain HTTP.
      cookie.secure ||= url.protocol === 'https:';
      await jar.setCookie(cookie, url.href, { ignoreError: true });
    }
    const all = await jar.store.getAllCookies();
    for (const { domain, path, key } of all.slice(COOKIE_LIMITS.count)) {
      await jar.store.removeCookie(domain, path, key);
      this.#onRefused();
    }
  }
}
