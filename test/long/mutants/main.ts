/**
 * `npm run test:long -- mutants`: plants small bugs in the safety core, and lists those that no test catches.
 *
 * 1. Stryker's instrumenter lists the mutants, such as changed operators, forced conditions and emptied blocks. The
 *   runner adds the deletion of single statements. String literals and numbers are not mutated.
 * 2. The tests run once without a mutant and must pass. Probes record which tests reach each mutant.
 * 3. For each mutant, those tests run until one fails: cheap tests first, and the protocol's simulation last. A test's
 *   failure counts only if the test passes in isolation without the mutant. Files that use `vi.mock` are excluded.
 *
 * A run counts as hung when it uses much more CPU time than it did without the mutant, exceeds 3 GiB of memory, or
 * stays idle. Time spent waiting for a core does not count, so a busy machine does not improve the score.
 *
 * Most targets' mutants may write to or delete a wrong path. These targets therefore require root, so that
 * the runner can switch to an unprivileged user that owns only a scratch directory. Tests that need root are skipped
 * and catch nothing.
 *
 * Each mutant gets one of these statuses:
 * - `caught`: A test failed, crashed or hung. The report says which.
 * - `survived`: All tests that reach the mutant passed.
 * - `unreached`: No test runs the code with values for which the mutant differs from the original.
 * - `overBudget`: The tests that fit into `--budget` passed, and the remaining tests did not run.
 *
 * `test/long/mutants/targets` lists the source files and tests of each target. List only tests that CI runs and that
 * import the sources.
 */
import { chmodSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { z } from 'zod';
import { say } from '../../run/test-run.ts';
import { drawSample, listMutants, type Mutant } from './mutants.ts';
import { canChangeUser, createSandboxes, type Sandbox } from './sandbox.ts';
import { backups } from './targets/backups.ts';
import { machine } from './targets/machine.ts';
import { paxos } from './targets/paxos.ts';
import { server } from './targets/server.ts';
import { startup } from './targets/startup.ts';
import { state } from './targets/state.ts';
import { storage } from './targets/storage.ts';
import { syncs } from './targets/syncs.ts';
import type { Target } from './targets/target.ts';
import { measureTests, Trial, type Verdict } from './trial.ts';

interface Options {
  readonly target?: string;
  readonly seed: number;
  readonly sample: number;
  readonly workers: number;
  readonly budget?: number;
  readonly survivors?: string;
  readonly only?: string[];
  readonly report: string;
}

const TARGETS = { paxos, storage, machine, server, startup, state, backups, syncs };
const reportSchema = z.array(z.object({ id: z.string(), status: z.string() }));

function positiveInteger(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a positive integer.');
  return Number(text);
}

const command = new Command('npm run test:long -- mutants')
  .description('Plants one small bug at a time in a copy of the tree, and lists the bugs that no test catches.')
  .addOption(new Option('--target <name>', 'only this folder').choices(Object.keys(TARGETS)))
  .option('--seed <number>', 'selects the sample', positiveInteger, 1)
  .option('--sample <count>', 'mutants per target', positiveInteger, 300)
  .option('--workers <count>', 'mutants tested at once', positiveInteger, availableParallelism())
  .option('--budget <seconds>', 'CPU seconds of tests per mutant (default: all tests that reach it)', positiveInteger)
  .addOption(new Option('--survivors <report>', 'test the mutants that an earlier run did not catch').conflicts('only'))
  .option('--only <ids...>', 'test these mutants')
  .option('--report <file>', 'where to write the results as JSON', 'node_modules/.cache/mutants.json');
const options = command.parse().opts<Options>();
const targets = Object.entries(TARGETS).filter(([name]) => (options.target ?? name) === name);
if (process.platform !== 'linux') command.error('The mutation tests need Linux.');
for (const [name, { writesFiles }] of targets)
  if (writesFiles && !canChangeUser)
    command.error(`Mutants of ${name} may delete your files. Run as root, which tests them as an unprivileged user.`);
const requestedIds = options.survivors === undefined ? options.only : readSurvivors(options.survivors);
const report: (Verdict & ReturnType<typeof describe> & { target: string; cpuSeconds: number })[] = [];

function readSurvivors(file: string): string[] {
  try {
    const entries = reportSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
    return entries.filter(({ status }) => status !== 'caught').map(({ id }) => id);
  } catch (error) {
    return command.error(`Cannot read the report ${file}: ${String(error)}`);
  }
}

function describe({ id, file, line, node, replacement }: Mutant) {
  const brief = (code: string) => code.replace(/\s+/g, ' ').slice(0, 160);
  return { id, file, line, original: brief(node.getText()), replacement: brief(replacement) };
}

function findFiles({ folder }: Sandbox, patterns: readonly string[]): string[] {
  const files = patterns.flatMap((pattern) => {
    const found = globSync(pattern, { cwd: folder, exclude: ['test/long/**'] });
    if (found.length === 0) throw new Error(`No file matches ${pattern}. Correct it in test/long/mutants/targets.`);
    return found.sort();
  });
  return [...new Set(files)];
}

async function testTarget(name: string, target: Target, sandboxes: readonly [Sandbox, ...Sandbox[]]): Promise<void> {
  const [first] = sandboxes;
  const sources = findFiles(first, target.sources).filter((file) => !/(\.|under-)test\.ts$/.test(file));
  const all = (await Promise.all(sources.map((file) => listMutants(file, first.read(file), target.changes)))).flat();
  const mutants = requestedIds
    ? all.filter(({ id }) => requestedIds.includes(id))
    : drawSample(all, options.seed, options.sample);
  say(`${name}: ${mutants.length} of ${all.length} mutants`);
  if (mutants.length === 0) return;

  for (const sandbox of sandboxes) sandbox.cpuSeconds = 0;
  const { runnable = [], mocking = [] } = Object.groupBy(
    findFiles(first, [...target.tests, ...target.lastTests]),
    (file) => (first.read(file).includes('vi.mock(') ? 'mocking' : 'runnable'),
  );
  for (const file of mocking) say(`Not counted, because it mocks a module: ${file}`);
  const tests = await measureTests(first, runnable, mutants);
  say(`${tests.length} tests pass without a mutant, in ${first.cpuSeconds.toFixed(0)} CPU seconds`);
  const lastFiles = findFiles(first, target.lastTests);
  const trial = new Trial({ tests, lastFiles, budgetCpuSeconds: options.budget ?? Number.POSITIVE_INFINITY });
  // Unreached mutants cost nothing, so they are reported first.
  const reached = new Set(tests.flatMap(({ hits }) => hits));
  const queue = mutants.sort((a, b) => Number(reached.has(a.id)) - Number(reached.has(b.id))).entries();
  const work = async (sandbox: Sandbox) => {
    for (const [index, mutant] of queue) {
      const before = sandbox.cpuSeconds;
      const entry = { target: name, ...describe(mutant), ...(await trial.judge(mutant, sandbox)) };
      report.push({ ...entry, cpuSeconds: Number((sandbox.cpuSeconds - before).toFixed(2)) });
      writeFileSync(options.report, JSON.stringify(report, null, 1));
      if (entry.status === 'caught') continue;
      say(`[${index + 1}/${mutants.length}] ${entry.status} ${entry.file}:${entry.line} (${entry.id})`);
      say(`  - ${entry.original}\n  + ${entry.replacement}`);
    }
  };
  await Promise.all(sandboxes.map(work));

  for (const test of trial.unreliable) say(`Not counted, because it fails when run alone: ${test.file} > ${test.name}`);
  const byStatus = Map.groupBy(report.slice(-mutants.length), ({ status }) => status);
  const counts = [...byStatus].map(([status, { length }]) => `${length} ${status}`).join(', ');
  say(`${name}: ${counts}; ${sandboxes.reduce((total, each) => total + each.cpuSeconds, 0).toFixed(0)} CPU seconds`);
}

mkdirSync(dirname(options.report), { recursive: true });
const folder = mkdtempSync(join(tmpdir(), 'm'));
chmodSync(folder, 0o755);
const sandboxes = createSandboxes(folder, options.workers);
try {
  for (const [name, target] of targets) await testTarget(name, target, sandboxes);
  const missing = requestedIds?.filter((id) => !report.some((entry) => entry.id === id)) ?? [];
  if (missing.length > 0) say(`Not found in the sources: ${missing.join(' ')}`);
  if (missing.length > 0 && report.length === 0) process.exitCode = 1;
  if (report.length > 0) say(`Report: ${options.report}`);
} finally {
  for (const sandbox of sandboxes) sandbox.stop();
  rmSync(folder, { recursive: true, maxRetries: 5 });
}
