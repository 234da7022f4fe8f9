/**
 * What may be written at the cursor, by the engine's grammar. It reads indentation, because unfinished text rarely
 * parses.
 */
import type { DrillGrammarEntry, DrillGrammar } from '../../../../electron/contract/drills/drills.ts';

export interface DrillVocabulary {
  readonly grammar: DrillGrammar;
  readonly nodes: readonly string[];
  readonly hosts: readonly string[];
}

export interface DrillCompletions {
  /** The number of characters before the cursor that an offer replaces. */
  readonly typed: number;
  /** `template` is a snippet of CodeMirror: `#{…}` is a field, and a tab is one level of indentation. */
  readonly options: readonly { label: string; detail?: string; template: string }[];
}

type Entry = DrillGrammarEntry & { readonly settings?: readonly DrillGrammarEntry[] };

/** `before`: the text up to the cursor. */
export function drillCompletionsAt(before: string, vocabulary: DrillVocabulary): DrillCompletions {
  const lines = before.split('\n').map(readLine);
  const line = lines.pop() ?? readLine('');
  if (line.hasComment) return { typed: 0, options: [] };
  const { entries, needsDash } = placeOf(line, lines, vocabulary.grammar);
  const valuesOf = ({ values, names }: DrillGrammarEntry) => [...values, ...(names ? vocabulary[names] : [])];
  if (line.value !== null) {
    const entry = entries.find(({ name }) => isSame(name, line.key));
    const typed = line.value.split(',').at(-1)?.trimStart() ?? '';
    const space = line.value === '' ? ' ' : '';
    return {
      typed: typed.length,
      options: (entry ? valuesOf(entry) : []).map((label) => ({ label, template: space + label })),
    };
  }
  const written = (entry: DrillGrammarEntry, indent: string) => {
    if (entry.name === 'steps') return `steps:\n${indent}\t- #{}`;
    if (entry.name === 'probes') return 'probes:\n\t- name: #{}';
    return ['expect', 'abort', 'load'].includes(entry.name)
      ? `${entry.name}:\n\t#{}`
      : `${entry.name}: #{${valuesOf(entry)[0] ?? ''}}`;
  };
  const options = entries.map((entry) => {
    const settings = (entry.settings ?? [])
      .filter(({ isOptional }) => !isOptional)
      .map((one) => `\n\t${written(one, '\t')}`);
    return {
      label: entry.name,
      detail: entry.about,
      template: [needsDash ? '- ' : '', written(entry, ''), ...settings].join(''),
    };
  });
  return { typed: line.key.length, options };
}

function placeOf(
  line: Line,
  above: readonly Line[],
  grammar: DrillGrammar,
): { entries: readonly Entry[]; needsDash?: boolean } {
  const sectionAt = above.findLastIndex(({ key, column }) => key !== '' && column === 0);
  if (line.column > 0 && isSame(above[sectionAt]?.key ?? '', 'probes')) {
    const item = above.slice(sectionAt).findLast(({ isStep }) => isStep);
    return { entries: grammar.probes, needsDash: !line.isStep && line.column !== item?.column };
  }
  if (line.isStep) return { entries: grammar.steps };
  if (line.column === 0) return { entries: grammar.file };
  const owner = above.findLast(
    ({ key, column, isStep }) => key !== '' && (column < line.column || (isStep && column === line.column)),
  );
  if (owner === undefined) return { entries: [] };
  if (owner.isStep) return { entries: grammar.steps.find(({ name }) => isSame(name, owner.key))?.settings ?? [] };
  if (isSame(owner.key, 'steps')) return { entries: grammar.steps, needsDash: true };
  const place = (['expect', 'abort', 'load'] as const).find((name) => isSame(name, owner.key));
  return { entries: place ? grammar[place] : [] };
}

type Line = ReturnType<typeof readLine>;

/** `column`: where the line's key begins. `value` null: it has no colon yet. */
function readLine(text: string) {
  const [, indent = '', dash = '', key = '', value = null, comment] =
    /^( *)(- +)?([^:#]*)(?::([^#]*))?(#)?/.exec(text) ?? [];
  return { column: indent.length + dash.length, isStep: dash !== '', key, value, hasComment: comment !== undefined };
}

/** The parser ignores case and separators. */
function isSame(a: string, b: string): boolean {
  const letters = (word: string) => word.toLowerCase().replaceAll(/[\s_-]/g, '');
  return letters(a) === letters(b);
}
