/** The code that the users of two machines compare, so that no third one can pose as either. */
export function ShortCode({ code }: { code: string }) {
  return <strong class="short-code">{code}</strong>;
}
