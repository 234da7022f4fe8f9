/** What has passed and what has failed on exactly this tree. A result is stored at once, so that it survives a kill. */
import { hash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ALLOW_SKIPS } from '../skips.ts';
import { type Result, resultSchema } from './result.ts';
import { treeId } from './tree-id.ts';

export interface Summary {
  /** The latest result of each step, if that is a pass. */
  readonly passed: readonly Result[];
  /** Every failure on this tree. A later pass does not remove it. */
  readonly failures: readonly (Result & { readonly hasPassedSince: boolean })[];
  /** Steps that were skipped, with the reason, or that have not run, with an empty `detail`. */
  readonly notRun: readonly Result[];
}

export class TreeResults {
  readonly path: string;
  /** Some results were not stored, because the tree had changed or git could not identify it. */
  isIncomplete = false;
  readonly #folder: string;
  readonly #treeId: string | null;
  readonly #results: Result[];

  constructor(folder: string, env = process.env) {
    this.#folder = folder;
    this.#treeId = treeId(folder);
    // Variables such as SYNOD_CRASH_SECONDS change what the tests do.
    const settings = Object.keys(env).filter((name) => name.startsWith('SYNOD_') && name !== ALLOW_SKIPS);
    const key = hash('sha256', JSON.stringify([this.#treeId, settings.sort().map((name) => [name, env[name]])]));
    this.path = join(folder, `node_modules/.cache/test-results/${key.slice(0, 16)}.jsonl`);
    this.#results = this.#readStored();
  }

  add(...results: readonly Result[]): void {
    this.#results.push(...results);
    const isSameTree = this.#treeId !== null && treeId(this.#folder) === this.#treeId;
    if (!isSameTree) this.isIncomplete = true;
    if (this.#treeId === null) return;
    // A failure is kept in any case, because the failing test itself may have changed the tree.
    const kept = results.filter(({ outcome }) => isSameTree || outcome === 'failed');
    mkdirSync(dirname(this.path), { recursive: true });
    // The line break comes first, because a power cut may have left half a line.
    appendFileSync(this.path, kept.map((result) => `\n${JSON.stringify(result)}`).join(''));
  }

  /** Makes these steps run again. Their failures stay. */
  forgetPasses(names: readonly string[]): void {
    this.add(...this.summarize(names).passed.map(({ name }): Result => ({ name, outcome: 'notRun', detail: '' })));
  }

  /** The steps whose latest result is not a pass. */
  pending(names: readonly string[]): string[] {
    return names.filter((name) => this.#latest(name).outcome !== 'passed');
  }

  summarize(names: readonly string[]): Summary {
    const latest = names.map((name) => this.#latest(name));
    const { passed = [], notRun = [] } = Object.groupBy(latest, ({ outcome }) => outcome);
    // Another run on this tree may have stored a failure since this one began.
    const ofOtherRuns = this.#readStored().filter(
      (stored) => stored.outcome === 'failed' && !this.#results.some((own) => isDeepStrictEqual(own, stored)),
    );
    const failures = [...this.#results, ...ofOtherRuns]
      .filter(({ name, outcome }) => outcome === 'failed' && names.includes(name))
      .map((failure) => ({ ...failure, hasPassedSince: this.#latest(failure.name).outcome === 'passed' }));
    return { passed, failures, notRun };
  }

  #readStored(): Result[] {
    return existsSync(this.path) ? readFileSync(this.path, 'utf8').split('\n').flatMap(parseLine) : [];
  }

  #latest(name: string): Result {
    return this.#results.findLast((result) => result.name === name) ?? { name, outcome: 'notRun', detail: '' };
  }
}

function parseLine(line: string): Result[] {
  try {
    return [resultSchema.parse(JSON.parse(line))];
  } catch {
    return [];
  }
}
