import type { Phrase } from '../../../../src/api/warnings/phrase.ts';

/** Takes the commands out of a phrase, and leaves "command 1" and so on in their places. A lone option stays in the text. */
export function numberCommands(advice: Phrase): { text: Phrase; commands: string[] } {
  const commands: string[] = [];
  const text = advice.map((part) => {
    if (typeof part === 'string' || 'name' in part || part.command.startsWith('--')) return part;
    commands.push(part.command);
    return `command ${commands.length}`;
  });
  return { text, commands };
}
