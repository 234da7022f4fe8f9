/** Everything that a release needs, with the quick stages first. */
import { spawnSync } from 'node:child_process';
import { goObstacle } from '../../bench/load/program.ts';
import { root } from '../../fixtures/built.ts';
import { hasReleased, PREVIOUS_RELEASE } from '../../fixtures/released-bundle.ts';
import { modelObstacle } from '../../long/model/spin.ts';
import { releaseFiles, systemFiles, testFiles } from '../groups.ts';
import { resumeScript, resumeTestFiles } from '../results/resume.ts';
import { drawFirstSeed, FLEET_SIMULATION, SIMULATIONS, SIMULATOR } from '../simulations.ts';
import { withEmptyHome } from '../test-run.ts';
import type { Stage } from './verdict.ts';

/** The share of the seeds of `npm run test:long -- seeds`. */
const SEEDS_RATIO = 1 / 3;
/** The models, and the code that they describe. */
const MODELED_PATHS = [
  'test/long/model',
  'cluster-node/paxos',
  'electron/engine/changes/generations/recover/pure',
  'electron/engine/changes/generations/data-folders/pure',
  ':!*.test.ts',
];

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

function systemStage(name: string, about: string, files: readonly string[]): Stage {
  const resume: Stage['resume'] = (results) => resumeTestFiles(results, files, { options: ['--project=system'] });
  return { name, about, steps: files, resume };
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
  const diff = spawnSync('git', ['diff', '--quiet', PREVIOUS_RELEASE, '--', ...MODELED_PATHS], { cwd: root });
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
  systemStage('system', 'the test files of "npm run test:system"', systemFiles),
  systemStage('release', 'older releases, packages, third-party programs and the test tools', releaseFiles),
  seedsStage(),
  fleetStage(),
  modelStage(),
  comparisonStage(),
];
