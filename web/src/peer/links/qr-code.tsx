import { encode } from 'uqr';

/** The light margin that the standard asks for, in modules. */
const BORDER = 4;

/** Shows a QR code. It is black on white in both themes, because some scanners cannot read the inverse. */
export function QrCode({ text, label }: { text: string; label: string }) {
  const { data, size } = encode(text, { border: BORDER, ecc: 'M' });
  const modules = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  return (
    <svg class="qr-code" role="img" aria-label={label} viewBox={`0 0 ${size} ${size}`} shape-rendering="crispEdges">
      <path d={modules.join('')} />
    </svg>
  );
}
