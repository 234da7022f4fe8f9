/**
 * The results that count for this tree: those of the trees that differ from it only in files that cannot affect the
 * step (inputs.ts). A result is stored at once, so that it survives a kill.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { ALLOW_SKIPS } from '../skips.ts';
import { isCoreTest, StepInputs } from './inputs.ts';
import { type Result, resultSchema } from './result.ts';
import { describeCommit, digestOf, readTree, type Tree } from './tree.ts';

const storedSchema = resultSchema.extend({
  commit: z.string(),
  treeId: z.string(),
  /** The digest of the files that could affect the step. */
  inputsId: z.string(),
});
type StoredResult = z.infer<typeof storedSchema>;

export interface Summary {
  /** The latest result of each step, if that is a pass. */
  readonly passed: readonly StoredResult[];
  /** Every failure that counts. A later pass does not remove it. */
  readonly failures: readonly (StoredResult & { readonly hasPassedSince: boolean })[];
  /** Steps that were skipped, with the reason, or that have not run, with an empty `detail`. */
  readonly notRun: readonly Result[];
}

export class TreeResults {
  readonly path: string;
  /** Some results were not stored, because the tree had changed or git could not identify it. */
  isIncomplete = false;
  readonly #folder: string;
  readonly #tree: Tree | null;
  readonly #commit: string;
  readonly #inputs: StepInputs;
  readonly #inputsIds = new Map<string, string>();
  /** The results of each step, oldest first. */
  readonly #results: Map<string, StoredResult[]>;

  constructor(folder: string, env = process.env) {
    this.#folder = folder;
    this.#tree = readTree(folder);
    this.#commit = describeCommit(folder);
    this.#inputs = new StepInputs(folder, [...(this.#tree?.files.keys() ?? [])]);
    // Variables such as SYNOD_CRASH_SECONDS change what the tests do.
    const settings = Object.keys(env).filter((name) => name.startsWith('SYNOD_') && name !== ALLOW_SKIPS);
    const key = digestOf([process.version, settings.sort().map((name) => [name, env[name]])]);
    this.path = join(folder, `.cache/test-results/${key}.jsonl`);
    this.#results = Map.groupBy(this.#storedLines().flatMap(parseLine), ({ name }) => name);
  }

  add(...results: readonly Result[]): void {
    const stored = results.map((result) => this.#onThisTree(result));
    for (const result of stored) this.#results.getOrInsert(result.name, []).push(result);
    const isSameTree = this.#tree !== null && readTree(this.#folder)?.id === this.#tree.id;
    if (!isSameTree) this.isIncomplete = true;
    if (this.#tree === null) return;
    // A failure is kept in any case, because the failing test itself may have changed the tree.
    const kept = stored.filter(({ outcome }) => isSameTree || outcome === 'failed');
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
    const own = names.flatMap((name) => this.#results.get(name) ?? []).filter(({ outcome }) => outcome === 'failed');
    // Another run may have stored a failure since this one began.
    const ofOtherRuns = this.#storedLines()
      .filter((line) => line.includes('"outcome":"failed"'))
      .flatMap(parseLine)
      .filter((stored) => names.includes(stored.name) && !own.some((one) => isDeepStrictEqual(one, stored)));
    const failures = [...own, ...ofOtherRuns]
      .filter((failure) => this.#counts(failure))
      .map((failure) => ({ ...failure, hasPassedSince: this.#latest(failure.name).outcome === 'passed' }));
    return { passed, failures, notRun };
  }

  /** The commits on which these results were found. One that preceded the commit of this tree gets that commit. */
  commitsOf(results: readonly StoredResult[]): string[] {
    return [...new Set(results.map(({ treeId, commit }) => (treeId === this.#tree?.id ? this.#commit : commit)))];
  }

  #onThisTree(result: Result): StoredResult {
    return { ...result, commit: this.#commit, treeId: this.#tree?.id ?? '', inputsId: this.#inputsIdOf(result.name) };
  }

  #inputsIdOf(name: string): string {
    return this.#inputsIds.getOrInsertComputed(name, () => {
      if (this.#tree === null) return '';
      const inputs = this.#inputs.of(name);
      return inputs === null ? this.#tree.id : digestOf([...this.#tree.files].filter(([file]) => inputs.has(file)));
    });
  }

  #counts({ name, outcome, treeId, inputsId }: StoredResult): boolean {
    if (outcome !== 'failed' && isCoreTest(name)) return treeId === (this.#tree?.id ?? '');
    return inputsId === this.#inputsIdOf(name);
  }

  #latest(name: string): StoredResult {
    const latest = this.#results.get(name)?.findLast((result) => this.#counts(result));
    return latest ?? this.#onThisTree({ name, outcome: 'notRun', detail: '' });
  }

  #storedLines(): string[] {
    return existsSync(this.path) ? readFileSync(this.path, 'utf8').split('\n') : [];
  }
}

function parseLine(line: string): StoredResult[] {
  try {
    return [storedSchema.parse(JSON.parse(line))];
  } catch {
    return [];
  }
}
