// Strangers choose much of the text that people read: names of contents, files and members, error messages of trackers, paths.
// The command line, the log and the pages pass all text through these functions when it leaves the program.

/** Replaces a harmful character. It is one column wide. */
const REPLACEMENT = '\ufffd';

/**
 * Returns the text on one line. Replaces characters that are invisible or could control a terminal, break the line or reorder the
 * surrounding text. Keeps letters of every script, accents and emoji.
 */
export function visibleText(text: string): string {
  return text.replace(DECEPTIVE, (character, at: number) => (isNeeded(text, at) ? character : REPLACEMENT));
}

/** Escapes the same characters in JSON. Programs still read the exact text, and a terminal shows it without harm. */
export function escapeJson(json: string): string {
  return json.replace(DECEPTIVE_IN_JSON, (character) =>
    Array.from({ length: character.length }, (_, i) => escapeUnit(character.charCodeAt(i))).join(''),
  );
}

function escapeUnit(unit: number): string {
  return `\\u${unit.toString(16).padStart(4, '0')}`;
}

/**
 * Control characters, line and paragraph separators, lone surrogates, and all invisible characters of Unicode: direction marks,
 * joiners, fillers, tags. The last range is interlinear annotation.
 */
const DECEPTIVE = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb]/gu;
/** JSON strings already escape the control characters below U+0020. Line breaks between values are our own. */
const DECEPTIVE_IN_JSON = /[\x7f-\x9f\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb]/gu;

/** Returns whether the invisible character at `at` is needed to write its neighbours correctly. */
function isNeeded(text: string, at: number): boolean {
  needed ??= neededPatterns();
  return needed.some((pattern) => {
    pattern.lastIndex = at;
    return pattern.test(text);
  });
}

/** Scripts in which an invisible character decides whether two letters are joined (ISO 15924). */
const JOINING = 'Arab Syrc Nkoo Adlm Rohg Mong Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Khmr Mymr'
  .split(' ')
  .map((script) => `\\p{Script_Extensions=${script}}`)
  .join('');

/** Parsing these takes milliseconds at every start, and most text has no invisible character. */
let needed: readonly RegExp[] | undefined;

const neededPatterns = () => [
  // Several emoji joined into one, such as an astronaut.
  /(?<=\p{Extended_Pictographic}[\ufe0f\p{Emoji_Modifier}]?)\u200d(?=\p{Extended_Pictographic})/uy,
  // Selectors that show a symbol as text or as emoji, and keycap emoji.
  /(?<=\p{Extended_Pictographic})[\ufe0e\ufe0f]|(?<=[0-9#*])\ufe0f(?=\u20e3)/uy,
  // Flags of regions: a black flag followed by the region in tag characters.
  /(?<=\u{1f3f4}[\u{e0030}-\u{e007a}]{0,5})[\u{e0030}-\u{e007a}](?=[\u{e0030}-\u{e007a}]{0,5}\u{e007f})/uy,
  /(?<=\u{1f3f4}[\u{e0030}-\u{e007a}]{1,6})\u{e007f}/uy,
  // Variants of Chinese characters, as in Japanese names, and of Mongolian letters.
  /(?<=\p{Script=Han})[\ufe00-\ufe02\u{e0100}-\u{e01ef}]|(?<=[\u1820-\u18aa])[\u180b-\u180f]/uy,
  // Joiners after a letter. Some invisible characters belong to these scripts too, but a replaced one joins nothing.
  new RegExp(
    `(?<=(?!\\p{Default_Ignorable_Code_Point})[${JOINING}]|[\\u1820-\\u18aa][\\u180b-\\u180f])[\\u200c\\u200d]`,
    'uy',
  ),
];

/**
 * Returns a stranger's text for a place where the user compares a code such as `1234 5678`. Digits cannot form such groups in it, and
 * blanks cannot push a part of it to the start of a line.
 */
export function withoutCodes(text: string): string {
  return text.replace(/[\s\u2800]+/gu, ' ').replace(/(?<=\p{N}\p{M}*) (?=\p{N})/gu, '_');
}

/** The same for a name. It gets quotes unless it is one word that cannot be mistaken for a code or for our own text. */
export function shownName(name: string): string {
  const isPlain = /^[\p{L}\p{N}._:%-]+$/u.test(name) && !/\p{N}{4}[._:%-]*\p{N}{4}/u.test(name);
  return isPlain ? name : `"${withoutCodes(name).replace(/["“”„‟″＂]/gu, "'")}"`;
}
