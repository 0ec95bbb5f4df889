// Parses the JSON of replies and events. The pages of a peer reword its messages here, so no component can forget that.

type Parser = typeof JSON.parse;

let parser: Parser = JSON.parse;

/** Call it once, at startup. */
export function parseRepliesWith(other: Parser): void {
  parser = other;
}

/** @throws {SyntaxError} */
export function parseReply(json: string): ReturnType<Parser> {
  return parser(json);
}
