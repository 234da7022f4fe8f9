/** Everything that a release needs, with the quick stages first. */
import { spawnSync } from 'node:child_process';
import { goObstacle } from '../../bench/load/program.ts';
import { root } from '../../fixtures/built.ts';
import { hasReleased, PREVIOUS_RELEASE } from '../../fixtures/released-bundle.ts';
import { modelObstacle } from '../../long/model/spin.ts';
import { systemGroups, testFiles } from '../groups.ts';
import { isCoreTest, MODELED_PATHS } from '../results/inputs.ts';
import { resumeScript, resumeTestFiles } from '../results/resume.ts';
import { drawFirstSeed, FLEET_SIMULATION, SIMULATIONS, SIMULATOR } from '../simulations.ts';
import { withEmptyHome } from '../test-run.ts';
import type { Stage } from './verdict.ts';

/** The share of the seeds of `npm run test:long -- seeds`. */
const SEEDS_RATIO = 1 / 3;

/** `scripts` are keyed by the names of their steps. */
function scriptStage(name: string, about: string, scripts: Readonly<Record<string, readonly string[]>>): Stage {
  return {
    name,
    about,
    steps: Object.keys(scripts),
    async resume(results) {
      for (const [step, words] of Object.entries(scripts)) await resumeScript(results, step, words);
    },
  };
}

/** CI's part, and then the rest of each group. The groups share one run of vitest, which keeps all cores busy. */
function systemStages(): Stage[] {
  const options = ['--project=system'];
  const resumeGroups: Stage['resume'] = (results, files) => resumeTestFiles(results, files, { options });
  const groups = [...systemGroups].map(([name, files]): Stage => {
    const steps = files.filter((file) => !isCoreTest(file));
    return { name, about: `the tests of the group ${name}, without the core`, steps, resume: resumeGroups };
  });
  const core: Stage = {
    name: 'core',
    about: 'the system tests that CI runs',
    steps: systemGroups.get('core') ?? [],
    resume: (results, files) => resumeTestFiles(results, files, { options }),
  };
  return [core, ...groups.filter(({ steps }) => steps.length > 0).sort((a, b) => a.name.localeCompare(b.name))];
}

function unitStage(): Stage {
  const files = Object.entries(testFiles).flatMap(([project, own]) => (project === 'system' ? [] : own));
  return {
    name: 'unit',
    about: 'the test files of "npm test"',
    steps: files,
    resume: (results) => resumeTestFiles(results, files, { options: ['--project=!system'], env: withEmptyHome() }),
  };
}

function freshSeedsScript({ words, seeds }: (typeof SIMULATIONS)[number]): string[] {
  return [SIMULATOR, ...words, `--seed=${drawFirstSeed()}`, `--seeds=${Math.round(seeds * SEEDS_RATIO)}`];
}

function seedsStage(): Stage {
  const scripts = SIMULATIONS.filter((one) => one !== FLEET_SIMULATION).map((one): [string, string[]] => [
    ['seeds', ...one.words].join(' '),
    freshSeedsScript(one),
  ]);
  return scriptStage('seeds', "fresh seeds of the protocol's simulator", Object.fromEntries(scripts));
}

/** Its line in the verdict lists every seed that failed. The pinned seeds are system tests. */
function fleetStage(): Stage {
  const scripts = { 'seeds fleet': freshSeedsScript(FLEET_SIMULATION) };
  return scriptStage('fleet', 'fresh seeds of the simulated fleet', scripts);
}

function modelStage(): Stage {
  // If git cannot compare, the model is checked.
  const diff = spawnSync('git', ['diff', '--quiet', PREVIOUS_RELEASE, '--', ...MODELED_PATHS, ':!*.test.ts'], {
    cwd: root,
  });
  if (diff.status === 0)
    return scriptStage('model', 'the protocol, the recovery and their models are those of the previous release', {});
  const stage = scriptStage('model', 'the models of the protocol and the recovery', {
    model: ['test/long/model/main.ts'],
  });
  return { ...stage, obstacle: modelObstacle };
}

function comparisonStage(): Stage {
  const scripts = { comparison: ['test/bench/main.ts', 'previous'] };
  const obstacle = () => goObstacle() ?? (hasReleased() ? null : 'this clone lacks the history of the releases');
  return { ...scriptStage('comparison', 'ordinary work beside the previous release', scripts), obstacle };
}

export const releaseStages = (): Stage[] => [
  scriptStage('checks', 'types, lint, format, layers and dead code', { checks: ['test/run/check.ts'] }),
  unitStage(),
  ...systemStages(),
  seedsStage(),
  fleetStage(),
  modelStage(),
  comparisonStage(),
];
