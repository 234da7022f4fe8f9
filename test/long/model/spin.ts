/** Compiles and runs one search of a model, and reads what SPIN's verifier prints. */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MAX_MEMORY_MB = 8192;
const MAX_DEPTH = 100_000;

/** A model gets each bound as a macro in upper snake case, and each rule as the macro `OFF_name`. */
type Bounds = Readonly<Record<string, number | boolean>>;

export interface Model {
  readonly file: string;
  /** The values of the bounds that a search leaves out. */
  readonly defaults: Bounds;
  readonly searches: Readonly<Record<string, Bounds>>;
  /** For each rule, a search and the property that must fail in it without the rule. */
  readonly controls: Readonly<Record<string, { readonly search: string; readonly breaks: string }>>;
}

export type Outcome =
  | { readonly kind: 'holds'; readonly states: number }
  | { readonly kind: 'counterexample'; readonly property: string; readonly steps: readonly string[] }
  | { readonly kind: 'incomplete'; readonly output: string };

/** Why the model cannot be checked on this machine. null: it can. */
export function modelObstacle(): string | null {
  const missing = ['spin', 'gcc'].find((program) => spawnSync(program, ['--version']).error !== undefined);
  return missing === undefined
    ? null
    : `${missing} is not installed. Run "npm run test:setup", or install Debian's packages spin, gcc and libc6-dev.`;
}

/** `off`: the rule to switch off. */
export function search(model: Model, name: string, off?: string): Outcome {
  const cwd = mkdtempSync(join(tmpdir(), 'model-'));
  const run = (program: string, words: readonly string[]) =>
    execFileSync(program, words, { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 });
  try {
    copyFileSync(join(import.meta.dirname, model.file), join(cwd, model.file));
    const definitions = definitionsOf(model, name, off);
    run('spin', [...definitions, '-a', model.file]);
    // One process gains nothing from partial order reduction.
    run('gcc', ['-O1', '-w', '-DSAFETY', '-DNOREDUCE', `-DMEMLIM=${MAX_MEMORY_MB}`, '-o', 'pan', 'pan.c']);
    const output = run('./pan', [`-m${MAX_DEPTH}`, '-w25']);
    const property = /assertion violated (\w+)/.exec(output)?.[1];
    if (property !== undefined) {
      const steps = run('spin', [...definitions, '-t', '-T', '-B', model.file]).match(/^(?!spin:)\w+: .*/gm) ?? [];
      return { kind: 'counterexample', property, steps };
    }
    const states = /(\S+) states, stored/.exec(output)?.[1];
    const isExhaustive = /errors: 0\b/.test(output) && !/Search not completed|depth too small/.test(output);
    return isExhaustive && states ? { kind: 'holds', states: Number(states) } : { kind: 'incomplete', output };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function definitionsOf({ defaults, searches, controls }: Model, name: string, off: string | undefined): string[] {
  const macroOf = (bound: string) => bound.replaceAll(/[A-Z]/g, '_$&').toUpperCase();
  return [
    ...Object.entries({ ...defaults, ...searches[name] }).map(
      ([bound, value]) => `-D${macroOf(bound)}=${Number(value)}`,
    ),
    ...Object.keys(controls).map((rule) => `-DOFF_${rule}=${Number(rule === off)}`),
  ];
}
