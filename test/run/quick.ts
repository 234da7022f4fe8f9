/**
 * `npm test`: the checks, the unit tests, the simulations' fixed samples and the main job. They need only what npm installs.
 * `npm test -- FILE… [OPTIONS]` runs any test files, with vitest's options.
 */
import { join, normalize } from 'node:path';
import { root } from '../fixtures/built.ts';
import { testFiles } from './groups.ts';
import { BUILD, isLinux, runScript, say, testRun, VITEST, withEmptyHome } from './test-run.ts';

const ALL_BUT_SYSTEM = [
  '--project=!system',
  '--reporter=minimal',
  '--reporter=./test/run/costs/reporter.ts',
  '--reporter=./test/run/count-reporter.ts',
];

async function runAll(): Promise<boolean> {
  say(
    isLinux
      ? 'Running checks, unit tests, simulations and a real cluster: a few minutes.'
      : 'Nodes run only on Linux, so only the tests that just compute are run. Use WSL 2 or Linux for the rest.',
  );
  const env = withEmptyHome();
  // Side by side, because each leaves a core idle at its start or end.
  const [isChecked, isTested] = await Promise.all([
    !isLinux || runScript(['test/run/check.ts'], { env }),
    runScript([...VITEST, ...ALL_BUT_SYSTEM], { env }),
  ]);
  if (isTested && !isChecked) say('A check has failed: see FAIL above. "npm run check" repeats the checks.');
  return isChecked && isTested;
}

async function runChosen(words: readonly string[]): Promise<boolean> {
  const optionsAt = words.findIndex((word) => word.startsWith('-'));
  const names = words.filter((word, at) => optionsAt < 0 || at < optionsAt || /^[^-].*\.test\.tsx?$/.test(word));
  const isAmong = (name: string, files: readonly string[] = []) =>
    files.some((file) => join(root, file).includes(normalize(name.replace(/:\d+$/, ''))));
  const unknown = names.filter((name) => !isAmong(name, Object.values(testFiles).flat()));
  for (const name of unknown) say(`No test file matches "${name}".`);
  if (unknown.length > 0) return false;
  // System tests keep the home folder, which has the set-up's programs and npm's settings.
  const hasSystemTest = names.some((name) => isAmong(name, testFiles.system));
  return runScript([...VITEST, ...words], { env: hasSystemTest ? process.env : withEmptyHome() });
}

const chosen = process.argv.slice(2);
await testRun(async () => (await runScript(BUILD)) && (chosen.length === 0 ? runAll() : runChosen(chosen)));
