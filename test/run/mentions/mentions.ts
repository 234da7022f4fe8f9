/** Finds the places where source text speaks of an earlier release, in comments, messages and identifiers alike. */

export interface Mention {
  readonly line: number;
  readonly words: string;
}

/** Between two words: blanks, a line break inside a comment or between two strings, or the joint of an identifier. */
const GAP = String.raw`(?:[\s*_-]|//|['"\`] \+\s+['"\`])*`;
const EARLIER = '(?:earlier|older|oldest|old|previous|prior|former|past|legacy)';
const PROGRAMS = '(?:node|agent|engine|console|peer|program|command|cluster)s?';

/** A blank in a phrase stands for a gap. */
const PHRASES = [
  `${EARLIER} (?:synod )?releases?`,
  `${PROGRAMS} (?:of|from|on|with|runs?|ran) (?:an?|the)? ${EARLIER} versions?`,
  `${EARLIER} versions? of synod`,
  '(?:earlier|older) (?:agent|console|peer)s',
  'older (?:node|agent|engine|console)s?',
  '(?:since|before|until) release',
];
const phrases = new RegExp(PHRASES.map((phrase) => `(?:${phrase.replaceAll(' ', GAP)})`).join('|'), 'gi');

/** "0.4.0", and "0.4" after a word that makes it a version. Addresses such as 10.0.4.0 have more parts. */
const versions = new RegExp(
  String.raw`(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)|(?<=(?:release|version|synod)s?${GAP})\d+\.\d+(?!\.?\d)`,
  'gi',
);

/** Whether a word begins or ends at this position. A capital letter begins a word of an identifier. */
function isWordEdge(text: string, at: number): boolean {
  const pair = text.slice(Math.max(0, at - 1), at + 1);
  return !/^(?:[a-z]{2}|[A-Z]{2}|[A-Z][a-z])$/.test(pair);
}

/** `released`: the versions of the past releases, such as "0.4.0". */
export function mentionsIn(source: string, released: readonly string[]): Mention[] {
  const isReleased = (version: string) => released.some((one) => `${one}.`.startsWith(`${version}.`));
  const found = [
    ...[...source.matchAll(phrases)].filter(
      ({ 0: words, index }) => isWordEdge(source, index) && isWordEdge(source, index + words.length),
    ),
    ...[...source.matchAll(versions)].filter(([version]) => isReleased(version)),
  ];
  return found
    .toSorted((a, b) => a.index - b.index)
    .map(({ 0: words, index }) => ({
      line: source.slice(0, index).split('\n').length,
      words: words.replaceAll(/\s*\n[\s*/]*/g, ' '),
    }));
}

/** Whether the file is product source that must not mention an earlier release. `path` is relative to the repository. */
export function mustDescribeToday(path: string): boolean {
  const isTest = /\.test\.tsx?$|under-test/.test(path);
  const isMigration = /^(electron\/(engine|contract)|cluster-node\/shared)\/migrations\//.test(path);
  // A rolling upgrade needs this one guard.
  return !isTest && !isMigration && path !== 'cluster-node/server/api/services/basics/upgrade-guard.ts';
}
