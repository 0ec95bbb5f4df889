/** Formats a Unix time in milliseconds as local time, to the minute: `2026-12-17 22:31`. */
export function localMinute(at: number): string {
  return localTime(at).slice(0, '2026-12-17 22:31'.length);
}

/** The same for pages, and for sentences that they show: `2026-12-17, 22:31`. Without the comma, `withoutCodes` would see a code. */
export function localMoment(at: number): string {
  return localMinute(at).replace(' ', ', ');
}

/** Formats a Unix time in milliseconds as local time: `2026-12-17 22:31:04.123`. */
export function localTime(at: number): string {
  const date = new Date(at);
  const two = (value: number) => String(value).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return `${day} ${time}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}
