import { LIFETIME_INTERVALS, TOUCH_SHARE_OF_INTERVAL } from '../../tracker/answering/expiry-rules.ts';
import { printError, printJson } from '../terminal/output.ts';

/** libtorrent's `min_announce_interval`. It waits this long, whatever interval a tracker returns. */
const LIBTORRENT_SECONDS = 300;
/** rTorrent's default `min interval`, which a reply by UDP has no field to lower. */
const RTORRENT_SECONDS = 600;
/** An announce may be late. BEP 15 repeats a lost request after this time. */
const LATE_SECONDS = 15;
/** A client counts its wait from its last announce. That one may have come too early to renew the peer. */
const SAFE_SECONDS = Math.ceil((RTORRENT_SECONDS + LATE_SECONDS) / (LIFETIME_INTERVALS - TOUCH_SHARE_OF_INTERVAL));

/** Tells people on stderr. Programs get an event instead, because they may take any line there for a failure. */
export function warnOfInterval({
  interval,
  json,
}: {
  readonly interval: number;
  readonly json?: boolean | undefined;
}): void {
  for (const message of intervalWarnings(interval)) {
    if (json) printJson({ event: 'short-interval', message });
    else printError(`warning: ${message}`);
  }
}

/** Returns a warning if running seeders can expire between their announces. */
export function intervalWarnings(intervalSeconds: number): string[] {
  if (intervalSeconds >= SAFE_SECONDS) return [];
  return [
    `with --interval ${intervalSeconds}, seeders can expire while they run, because rTorrent announces only every ${RTORRENT_SECONDS} seconds, ` +
      `and libtorrent (qBittorrent, Deluge) every ${LIBTORRENT_SECONDS}; use --interval ${SAFE_SECONDS} or more`,
  ];
}
