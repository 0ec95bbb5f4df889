/** The peer words its reasons for commands, but on the pages the user unticks files. */
export function leftOutWhy({ reason, why }: { readonly reason: string; readonly why: string }): string {
  return reason === 'excluded' ? 'you have excluded them' : why;
}
