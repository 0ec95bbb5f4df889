// Servers differ in the requests that they accept. Some refuse every range. Others refuse a request for too many bytes,
// and with it a plain GET of a very large file.

/** The lengths to try. Most servers accept an open end. */
const SPANS = [Number.POSITIVE_INFINITY, 2 ** 30, 2 ** 26, 2 ** 22, 2 ** 19, 2 ** 16];
const REFUSES_PLAIN: ReadonlySet<number | undefined> = new Set([400, 413, 416]);
const REFUSES_RANGE: ReadonlySet<number | undefined> = new Set([400, 403, 405, 406, 412, 413, 416, 501]);

/** One way to ask for a file. */
export interface RangeForm {
  readonly from: number;
  /** The `Range` header; undefined for a plain GET. */
  readonly range: string | undefined;
  readonly span: number;
}

/** Remembers what one server has accepted. */
export class RangeForms {
  #span = SPANS[0];
  #needsRange = false;

  /** Returns the requests to try in turn: for the rest of a file, and then for its beginning. */
  toTry(from: number, size: number | undefined): RangeForm[] {
    const rest = from > 0 ? this.#ranges(from, size) : [];
    const plain = this.#needsRange ? [] : [{ from: 0, range: undefined, span: this.#span }];
    return [...rest, ...plain, ...this.#ranges(0, undefined)];
  }

  accepted({ from, range, span }: RangeForm): void {
    this.#span = span;
    this.#needsRange ||= from === 0 && range !== undefined;
  }

  #ranges(from: number, size = Number.POSITIVE_INFINITY): RangeForm[] {
    const forms = SPANS.filter((span) => span <= this.#span).map((span) => {
      const last = Number.isFinite(span) ? Math.min(from + span, size) - 1 : '';
      return { from, range: `bytes=${from}-${last}`, span };
    });
    return forms.filter(({ range }, at) => range !== forms[at - 1]?.range);
  }
}

/** Returns whether a status may be about the form of the request, so that another form is worth a try. */
export function refusesForm({ range }: RangeForm, status: number | undefined): boolean {
  return (range === undefined ? REFUSES_PLAIN : REFUSES_RANGE).has(status);
}
