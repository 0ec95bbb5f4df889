/** Splits a message for the terminal at its backticks, so that every second part is a command. It gets a capital first letter. */
export function noticeParts(message: string): string[] {
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}`.split('`');
}
