/** Returns the argument for `utimes` that sets exactly this time. @param us whole microseconds since 1970 */
export function fileTime(us: number): number | string {
  // A double cannot hold most such times in seconds, and libuv cuts off what is less than a microsecond.
  const seconds = (us + (us < 0 ? -0.5 : 0.5)) / 1e6;
  // Node takes a negative number for the current time.
  return seconds < 0 ? String(seconds) : seconds;
}
