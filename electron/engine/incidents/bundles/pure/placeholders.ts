/** Numbered placeholders for names, and the pattern that finds names in a sentence. */

/** Returns a function that gives the same name the same placeholder. */
export function placeholders(format: (number: number) => string): (name: string) => string {
  const given = new Map<string, string>();
  return (name) => given.getOrInsertComputed(name, () => format(given.size + 1));
}

/** Matches the longest of the words that stands alone, and captures it. Without words, it matches nothing. */
export function wordPattern(
  words: Iterable<string>,
  { before = String.raw`(?<![\w-])`, after = String.raw`(?![\w-])` } = {},
): RegExp {
  const escaped = [...new Set(words)]
    .filter((word) => word !== '')
    .toSorted((a, b) => b.length - a.length)
    .map((word) => RegExp.escape(word));
  return new RegExp(escaped.length === 0 ? '^(?!)()' : `${before}(${escaped.join('|')})${after}`, 'g');
}
