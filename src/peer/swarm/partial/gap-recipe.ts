import { NeededBytes, type PieceSpan } from '../../base/needed-bytes.ts';
import type { Recipe, RecipePart } from '../../store/reuse/recipes.ts';

/**
 * Returns a recipe that fills exactly the gaps of a piece. All other bytes are fetched, because this machine's copy of
 * them may be edited too.
 * @param local all that this machine has of the piece
 * @param length of the piece
 * @param gaps in ascending order, without overlaps
 * @returns undefined if this machine lacks a byte of a gap
 */
export function gapRecipe(
  local: Pick<Recipe, 'attempt' | 'parts' | 'firsts'>,
  length: number,
  gaps: readonly PieceSpan[],
): Recipe | undefined {
  const parts: RecipePart[] = [];
  let index = 0;
  for (const gap of gaps) {
    const end = gap.begin + gap.length;
    for (let at = gap.begin; at < end;) {
      while (index < local.parts.length && endOf(local.parts[index]) <= at) index++;
      const part = local.parts[index];
      if (!part || part.begin > at) return undefined;
      const to = Math.min(end, endOf(part));
      parts.push(slice(part, at, to));
      at = to;
    }
  }
  return { ...local, parts, needed: new NeededBytes(length, parts), isGuess: false };
}

function endOf({ begin, length }: PieceSpan): number {
  return begin + length;
}

function slice(part: RecipePart, begin: number, end: number): RecipePart {
  const length = end - begin;
  if (part.kind === 'zeros') return { ...part, begin, length };
  return { ...part, begin, length, offset: part.offset + begin - part.begin };
}
