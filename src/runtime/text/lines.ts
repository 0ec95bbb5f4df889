/** LF, CR LF or CR. A file that was converted for Windows twice has CR CR LF. */
export const LINE_END = /\r{0,2}\n|\r/;

/** Yields the lines one at a time, because a long text has millions. A final line end adds no empty line. */
export function* eachLine(text: string): Generator<string> {
  const lineEnd = new RegExp(LINE_END, 'g');
  for (let start = 0; start < text.length;) {
    const found = lineEnd.exec(text);
    yield text.slice(start, found?.index);
    start = found ? lineEnd.lastIndex : text.length;
  }
}
