import { createParser } from 'eventsource-parser';

export interface ServerSentEvent {
  readonly event: string;
  readonly json: string;
}

export class EventTooLongError extends Error {
  override readonly name = 'EventTooLongError';
}

/**
 * Yields the server-sent events that have a name, as those of our servers do.
 * @throws {EventTooLongError} if an unfinished event has more than `mostCharacters`
 */
export async function* readEvents(
  pieces: AsyncIterable<string>,
  mostCharacters?: number,
): AsyncGenerator<ServerSentEvent> {
  const events: ServerSentEvent[] = [];
  const parser = createParser({
    maxBufferSize: mostCharacters,
    onEvent({ event, data }) {
      if (event !== undefined) events.push({ event, json: data });
    },
    onError({ type }) {
      // The standard says to ignore the other errors, such as an unknown field.
      if (type !== 'max-buffer-size-exceeded') return;
      throw new EventTooLongError(`an event exceeds ${mostCharacters} characters`);
    },
  });
  for await (const piece of pieces) {
    parser.feed(piece);
    yield* events.splice(0);
  }
}
