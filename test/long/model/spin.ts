/** Compiles and runs one search of paxos.pml, and reads what SPIN's verifier prints. */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Bounds, CONTROLS } from './searches.ts';

const MODEL = 'paxos.pml';
const MAX_MEMORY_MB = 8192;
const MAX_DEPTH = 100_000;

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
export function search(bounds: Bounds, off?: string): Outcome {
  const cwd = mkdtempSync(join(tmpdir(), 'model-'));
  const run = (program: string, words: readonly string[]) =>
    execFileSync(program, words, { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 });
  try {
    copyFileSync(join(import.meta.dirname, MODEL), join(cwd, MODEL));
    const definitions = definitionsOf(bounds, off);
    run('spin', [...definitions, '-a', MODEL]);
    // One process gains nothing from partial order reduction.
    run('gcc', ['-O1', '-w', '-DSAFETY', '-DNOREDUCE', `-DMEMLIM=${MAX_MEMORY_MB}`, '-o', 'pan', 'pan.c']);
    const output = run('./pan', [`-m${MAX_DEPTH}`, '-w25']);
    const property = /assertion violated (\w+)/.exec(output)?.[1];
    if (property !== undefined) {
      const steps = run('spin', [...definitions, '-t', '-T', '-B', MODEL]).match(/^(?!spin:)\w+: .*/gm) ?? [];
      return { kind: 'counterexample', property, steps };
    }
    const states = /(\S+) states, stored/.exec(output)?.[1];
    const isExhaustive = /errors: 0\b/.test(output) && !/Search not completed|depth too small/.test(output);
    return isExhaustive && states ? { kind: 'holds', states: Number(states) } : { kind: 'incomplete', output };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function definitionsOf(bounds: Bounds, off: string | undefined): string[] {
  const none = { faults: 0, crashes: 0, gaps: 0, overlap: 0, learning: 0, stops: 0, mixed: 0 };
  return [
    ...Object.entries({ ...none, ...bounds }).map(([name, value]) => `-D${name.toUpperCase()}=${Number(value)}`),
    ...Object.keys(CONTROLS).map((rule) => `-DOFF_${rule}=${Number(rule === off)}`),
  ];
}
