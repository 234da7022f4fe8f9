/** Fuzzy search for the command palette. */

export interface SearchItem {
  readonly id: string;
  readonly title: string;
  /** Shown beside the title. Matches count less than in the title. */
  readonly about: string;
  /** Other search words, which match by their beginning. Not shown. */
  readonly alias?: string;
  /** The item is listed only if the query matches this pattern, never for a partial word or a typing error. */
  readonly onlyFor?: RegExp;
}

/** Stop words, which are dropped from a query. */
const FILLERS: ReadonlySet<string> = new Set('a an the my this to of in from is how do i show'.split(' '));

interface Query {
  readonly query: string;
  readonly recent: readonly string[];
  readonly limit: number;
}

/**
 * The best matches first, at most `limit`. An empty query gives the recent entries, newest first, then all others. If
 * nothing matches, one typing error per word is allowed.
 */
export function fuzzySearch<T extends SearchItem>(entries: readonly T[], query: Query): readonly T[] {
  const found = ranking(entries, query, scoreOf);
  return found.length > 0
    ? found
    : ranking(entries, query, (entry, term) => Math.max(scoreOf(entry, term), slipOf(entry, term)));
}

function ranking<T extends SearchItem>(
  entries: readonly T[],
  { query, recent, limit }: Query,
  scoreOfOne: (entry: SearchItem, term: string) => number,
): readonly T[] {
  const words = query
    .toLowerCase()
    .split(/[\s?]+/)
    .filter(Boolean);
  // Keep the last word even if it is a stop word, because it may be the beginning of a longer word.
  const terms = words.filter((word, at) => at === words.length - 1 || !FILLERS.has(word));
  const ranked = entries.flatMap((entry, order) => {
    if (entry.onlyFor?.test(query) === false) return [];
    const score = terms.reduce((sum, term) => sum + scoreOfOne(entry, term), 0);
    const age = recent.indexOf(entry.id);
    return Number.isFinite(score) ? [{ entry, order, score, age: age === -1 ? Number.POSITIVE_INFINITY : age }] : [];
  });
  ranked.sort((a, b) => b.score - a.score || (a.age === b.age ? a.order - b.order : a.age - b.age));
  return ranked.slice(0, limit).map(({ entry }) => entry);
}

/** −Infinity: no match. */
function scoreOf({ title, about, alias = '' }: SearchItem, term: string): number {
  const inAlias = ` ${alias} ${alias.replaceAll('-', ' ')}`.includes(` ${term}`) ? 7 : Number.NEGATIVE_INFINITY;
  return Math.max(scoreIn(title.toLowerCase(), term), scoreIn(about.toLowerCase(), term) - 2, inAlias);
}

/** Shorter terms would match too many words with one error. */
const MIN_SLIP = 4;

/** 1 if a word begins with the term apart from one typing error, else −Infinity. */
function slipOf({ title, about, alias = '' }: SearchItem, term: string): number {
  // Terms with digits must match exactly, because a different digit names a different node.
  if (term.length < MIN_SLIP || /\d/.test(term)) return Number.NEGATIVE_INFINITY;
  const words = `${title} ${about} ${alias}`.toLowerCase().split(/\s+/);
  const lengths = [term.length - 1, term.length, term.length + 1];
  const isSlip = words.some((word) => lengths.some((length) => isOneOff(word.slice(0, length), term)));
  return isSlip ? 1 : Number.NEGATIVE_INFINITY;
}

/** Whether one letter is wrong, missing, extra, or swapped with its neighbour. */
function isOneOff(word: string, term: string): boolean {
  let at = 0;
  while (at < word.length && word[at] === term[at]) at += 1;
  const [left, typed] = [word.slice(at), term.slice(at)];
  const swapped = `${typed.charAt(1)}${typed.charAt(0)}${typed.slice(2)}`;
  return left.slice(1) === typed.slice(1) || left.slice(1) === typed || left === typed.slice(1) || left === swapped;
}

function scoreIn(text: string, term: string): number {
  const at = text.indexOf(term);
  if (at === 0) return 10;
  if (at > 0) return /[\s-]/.test(text.charAt(at - 1)) ? 9 : 6;
  return hasInitials(text, term) ? 4 : Number.NEGATIVE_INFINITY;
}

/** "rn2" matches "restart node-2": each letter starts a word or follows the previous letter. */
function hasInitials(text: string, term: string): boolean {
  const begins = (at: number) => at === 0 || !/[a-z0-9]/.test(text.charAt(at - 1));
  const from = (textAt: number, termAt: number): boolean => {
    if (termAt === term.length) return true;
    for (let at = textAt; at < text.length; at += 1)
      if (text[at] === term[termAt] && (begins(at) || (at === textAt && termAt > 0)) && from(at + 1, termAt + 1))
        return true;
    return false;
  };
  return from(0, 0);
}
