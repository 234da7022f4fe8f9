/** Which keys a list of changes or an undo covers. Keys and patterns have one character per byte. */
import * as z from 'zod';

export const DRILL_KEY_PREFIX = 'synod-drill/';
export const VERIFY_KEY_PREFIX = 'synod/verify/';
export const TRIAL_KEY_PREFIX = 'synod-trial/';
/** The common start of the prefixes of all test keys. */
export const TEST_KEY_COMMON_PREFIX = 'synod';
export const MAX_KEY_PATTERNS = 100;
export const TOO_MANY_PATTERNS_MESSAGE = `use at most ${MAX_KEY_PATTERNS} patterns, and combine similar ones with *`;

export const keySelectionSchema = z.object({
  prefix: z.string(),
  /** Globs. If there are any, a key must also match one of them. */
  match: z.array(z.string()).max(MAX_KEY_PATTERNS).optional(),
  hidesTestKeys: z.boolean().optional(),
});
export type KeySelection = z.infer<typeof keySelectionSchema>;

/** Whether Synod writes this key to test a cluster. */
export const isTestKey = (key: string): boolean =>
  key.startsWith(DRILL_KEY_PREFIX) || key.startsWith(VERIFY_KEY_PREFIX) || key.startsWith(TRIAL_KEY_PREFIX);

export function keySelector({ prefix, match = [], hidesTestKeys = false }: KeySelection): (key: string) => boolean {
  const globs = match.map(globMatcher);
  return (key) =>
    key.startsWith(prefix) &&
    !(hidesTestKeys && isTestKey(key)) &&
    (globs.length === 0 || globs.some((matches) => matches(key)));
}

const TOKEN = /\[[!^]?[^\]]+\]|./gs;
const UTF8_CHARACTER = String.raw`(?:[\xc2-\xf4][\x80-\xbf]{0,3}(?![\x80-\xbf])|[^\xc2-\xf4])`;

/** null: the pattern is valid. */
export function keyPatternProblem(pattern: string): string | null {
  if (pattern === '') return 'a pattern cannot be empty';
  for (const token of pattern.match(TOKEN) ?? []) {
    if (token === '[' || /^\[[!^]\]$/.test(token)) return 'close each set as in [a-z], and write a literal [ as [[]';
    if (token.length === 1) continue;
    if (/\[:[a-z]+:\]$/.test(token)) return 'named classes are not supported; write a range such as [0-9]';
    if (/[^ -~]|\\x/.test(token)) return 'a set in brackets can contain only printable ASCII characters';
    if (rangesIn(token).some(({ first, last }) => first > last)) return `${token} contains a descending range`;
  }
  return null;
}

/**
 * `*` matches any text, slashes included. Each part between two stars is searched for once, from left to right, because
 * a single regular expression with many stars could block a node by backtracking.
 */
function globMatcher(pattern: string): (key: string) => boolean {
  const sources = (pattern.match(TOKEN) ?? []).map(expressionOf).join('');
  const parts = `^${sources}$`.split('*').map((source) => new RegExp(source, 'g'));
  return (key) => {
    let position = 0;
    for (const part of parts) {
      part.lastIndex = position;
      if (!part.test(key)) return false;
      position = part.lastIndex;
    }
    return true;
  };
}

function expressionOf(token: string): string {
  if (token === '*') return token;
  if (token === '?') return UTF8_CHARACTER;
  if (token.length === 1) return escaped(token);
  const ranges = rangesIn(token).map(({ first, last }) => (first > last ? '' : `${escaped(first)}-${escaped(last)}`));
  return /^\[[!^]/.test(token) ? `(?![${ranges.join('')}])${UTF8_CHARACTER}` : `[${ranges.join('')}]`;
}

function rangesIn(set: string) {
  const members = set.replace(/^\[[!^]?|\]$/g, '');
  return Array.from(members.matchAll(/(.)(?:-(.))?/gs), ([, first = '', last = first]) => ({ first, last }));
}

const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
