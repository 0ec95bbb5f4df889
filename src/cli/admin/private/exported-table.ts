// The ways in which database clients and spreadsheets write a table as text. This file knows nothing of what the columns mean.

/** How the lines below a header divide into cells. */
export interface Layout {
  /** The cells of the header. */
  readonly names: readonly string[];
  /** Whether the table is drawn for a terminal. Its cells have no quotes, and a long one continues on the next line. */
  readonly isDrawn: boolean;
  /** Returns the cells without their quotes and padding, or undefined if the text does not fit the layout. */
  readonly split: (text: string) => string[] | undefined;
  /** Returns how many lines the row at this index takes, since a cell in quotes may have line breaks. */
  readonly heightAt: (lines: readonly string[], at: number) => number;
}

const SEPARATORS = ['\t', ',', ';', '|', '│'];
/** A quote that is still open after this many lines is taken for an ordinary character. */
const MAX_ROW_LINES = 200;
/** Rows to look at, to tell a header whose names are separated by spaces from a title. */
const SAMPLE_ROWS = 5;
const RULE = /^[\s+|:=`\u2500-\u257f-]*$/;
const EMPTY_ROW = /^[\s,;|"]*$/;
/** What psql, in any language, and mysql print below a table. */
const FOOTER = /^\s*(?:\(\d+ \p{L}+\)|\d+ rows? in set\b.*|Time: [\d.,]+ ms\b.*)\s*$/u;

/** Returns whether the line has no values: it is empty, a part of a frame, or a footer. */
export function isDecoration(line: string): boolean {
  return EMPTY_ROW.test(line) || RULE.test(line) || FOOTER.test(line);
}

/** Returns the layouts that the table could have if the line at this index were its header. */
export function layoutsAt(lines: readonly string[], at: number): Layout[] {
  const header = lines[at];
  const below = lines[at + 1] ?? '';
  const isDrawn = RULE.test(below) && /--|==|[─═]/.test(below);
  const layouts = SEPARATORS.filter((each) => header.includes(each))
    .map((separator) => separatedLayout(header, separator, isDrawn))
    .sort((a, b) => b.names.length - a.names.length);
  if (layouts.length > 0) return layouts;
  if (/^ *-+(?: +-+)+ *$/.test(below)) return [alignedLayout(header, below)];
  const split = (text: string) => text.trim().split(/\s+/).map(unquote);
  const names = split(header);
  const fits = lines.slice(at + 1, at + 1 + SAMPLE_ROWS).some((line) => split(line).length === names.length);
  return fits ? [{ names, isDrawn, split, heightAt: () => 1 }] : [];
}

/** `User ID`, `user_id` and `u.UserID` are the same name. */
export function plainName(name: string): string {
  return name.toLowerCase().replace(/^\w+\.(?=\w)|[\s_`*:-]/g, '');
}

/** Removes the quotes of CSV and SQL, and the `="..."` that keeps Excel from reading a number. */
function unquote(cell: string): string {
  return cell.replace(/^(?:=|"=")?"(.*?)"{1,3}$|^'(.*)'$/s, '$1$2').trim();
}

function separatedLayout(header: string, separator: string, isDrawn: boolean): Layout {
  const hasQuotes = !isDrawn;
  const split = (text: string) =>
    ((hasQuotes && splitQuoted(text, separator)) || text.split(separator)).map((cell) => unquote(cell.trim()));
  const heightAt = (lines: readonly string[], at: number) => {
    if (!hasQuotes || splitQuoted(lines[at], separator)) return 1;
    // Each further line begins inside a quote.
    const last = lines.slice(at + 1, at + MAX_ROW_LINES).findIndex((line) => splitQuoted(`"${line}`, separator));
    return last < 0 ? 1 : last + 2;
  };
  return { names: split(header), isDrawn, split, heightAt };
}

/** Splits as RFC 4180 does, and keeps the quotes. Returns undefined if the last cell has no closing quote. */
function splitQuoted(text: string, separator: string): string[] | undefined {
  const cells: string[] = [];
  for (let start = 0; start <= text.length;) {
    let at = start;
    while (text[at] === ' ') at++;
    // A doubled quote ends one quoted part and begins the next.
    while (text[at] === '"') {
      at = text.indexOf('"', at + 1) + 1;
      if (at === 0) return undefined;
    }
    const next = text.indexOf(separator, at);
    const end = next < 0 ? text.length : next;
    cells.push(text.slice(start, end));
    start = end + 1;
  }
  return cells;
}

/** sqlite3's mode `column`: the dashes below each name show where its cells are. */
function alignedLayout(header: string, rule: string): Layout {
  const starts = Array.from(rule.matchAll(/-+/g), ({ index }) => index);
  const split = (text: string) =>
    // A character that is not one column wide moves the cells after it.
    starts.some((start) => /\S/.test(text[start - 1] ?? ''))
      ? undefined
      : starts.map((start, column) => text.slice(start, starts[column + 1]).trim());
  return { names: split(header) ?? [], isDrawn: true, split, heightAt: () => 1 };
}
