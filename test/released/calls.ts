/** Reads calls.txt, whose first lines describe its format. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASES } from '../fixtures/released-bundle.ts';

const MARKS = [...RELEASES, 'settled', 'incident', 'leased', 'measured', 'judges', 'stays', 'elsewhere'] as const;
type Mark = (typeof MARKS)[number];

export interface Call {
  /** The line without marks. A repeated line is numbered: "lab down (2)". */
  readonly name: string;
  readonly words: readonly string[];
  readonly stdin: string | null;
  readonly marks: readonly Mark[];
}

export interface Writing {
  readonly file: string;
  /** null: it is deleted, with all below it. */
  readonly text: string | null;
}

/** The calls that a release can make. null: those that today's program makes here. */
export function readCalls(release: string | null): (Call | Writing)[] {
  const leftOut: readonly Mark[] =
    release === null ? ['elsewhere'] : RELEASES.slice(RELEASES.findIndex((one) => one === release) + 1);
  const lines = readFileSync(join(import.meta.dirname, 'calls.txt'), 'utf8').split('\n');
  const seen: string[] = [];
  const steps = lines
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line): Call | Writing => {
      const [, file, text] = /^> (\S+) (.*)$/.exec(line) ?? [];
      if (file !== undefined && text !== undefined) return { file, text: `${text.replaceAll('\\n', '\n')}\n` };
      if (line.startsWith('- ')) return { file: line.slice(2), text: null };
      const [typed = '', marks] = line.split(/ +# /);
      const [command = '', stdin = null] = typed.split(/ < ?/);
      seen.push(typed);
      const times = seen.filter((one) => one === typed).length;
      return {
        name: times === 1 ? typed : `${typed} (${times})`,
        words: [...command.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word),
        stdin,
        marks: marks?.split(' ').map(markOf) ?? [],
      };
    });
  return steps.filter((step) => 'file' in step || !leftOut.some((one) => step.marks.includes(one)));
}

/** For a call that is marked `elsewhere`. */
export function callNamed(name: string): Call {
  const call = readCalls(RELEASES.at(-1) ?? null).find((step) => 'name' in step && step.name === name);
  if (call === undefined || 'file' in call) throw new Error(`calls.txt has no call "${name}"`);
  return call;
}

function markOf(word: string): Mark {
  const mark = MARKS.find((one) => one === word);
  if (mark === undefined) throw new Error(`calls.txt: "${word}" is no mark`);
  return mark;
}

/** Replaces each `{a.b}`. Throws if the results have no such field. */
export function filledIn(text: string, results: object): string {
  return text.replace(/\{([^}]+)\}/g, (_, path: string) => {
    const value = path.split('.').reduce<unknown>(fieldOf, results);
    if (typeof value !== 'string' && typeof value !== 'number') throw new Error(`no earlier result has ${path}`);
    return String(value);
  });
}

function fieldOf(value: unknown, step: string): unknown {
  const [name = '', wanted] = step.split('=');
  if (wanted !== undefined && Array.isArray(value)) return value.find((entry) => fieldOf(entry, name) === wanted);
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
}
