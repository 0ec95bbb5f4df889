export interface ServerSentEvent {
  readonly event: string;
  readonly json: string;
}

export class EventTooLongError extends Error {
  override readonly name = 'EventTooLongError';
}

/**
 * Reads server-sent events as our servers write them: a name, and one line of JSON. Skips comments.
 * @throws {EventTooLongError} if an event has more than `mostCharacters`
 */
export async function* readEvents(
  pieces: AsyncIterable<string>,
  mostCharacters = Infinity,
): AsyncGenerator<ServerSentEvent> {
  let text = '';
  for await (const piece of pieces) {
    text += piece;
    if (text.length > mostCharacters) throw new EventTooLongError(`an event exceeds ${mostCharacters} characters`);
    // A snapshot arrives in many pieces, so search all of it only when its end may be there.
    if (!piece.includes('\n')) continue;
    const messages = text.split('\n\n');
    text = messages.pop()!;
    for (const message of messages) {
      const [, event, json] = /^event: ([^\n]+)\ndata: (.*)$/s.exec(message) ?? [];
      if (event !== undefined) yield { event, json };
    }
  }
}
