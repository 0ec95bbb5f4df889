import { encode } from 'uqr';

/** The light margin that scanners need, in modules. The standard asks for four; cameras manage with two, which saves rows. */
const BORDER = 2;
/** By whether the upper and the lower module are light. */
const BLOCKS = [' ', '▄', '▀', '█'];
/** White on black, whatever the colours of the terminal are. */
const [COLOURS, RESET] = ['\x1b[97;40m', '\x1b[0m'];

/** Returns the lines of a QR code, with two modules in each character. Blocks are the light modules. */
export function qrCodeLines(text: string): string[] {
  const { data: dark, size } = encode(text, { border: BORDER });
  return Array.from({ length: Math.ceil(size / 2) }, (_, line) => {
    const [upper, lower = []] = dark.slice(2 * line);
    return upper.map((isDark, x) => BLOCKS[2 * Number(!isDark) + Number(!lower[x])]).join('');
  });
}

/** Prints a QR code. Its lines contain only blocks, so they cannot control the terminal. */
export function printQrCode(text: string): void {
  const { stdout } = process;
  const [before, after] = stdout.isTTY && stdout.hasColors() ? [COLOURS, RESET] : ['', ''];
  stdout.write(qrCodeLines(text).reduce((all, line) => `${all}  ${before}${line}${after}\n`, ''));
}
