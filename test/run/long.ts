/** `npm run test:long [-- GROUP [OPTIONS]]`: what is too slow for every change. */
import { Argument, Command } from 'commander';
import { trials } from '../long/trials/trials.ts';
import { drawFirstSeed, SIMULATIONS, SIMULATOR } from './simulations.ts';
import { BUILD, runScript, say, testRun, VITEST } from './test-run.ts';

interface Group {
  readonly about: string;
  readonly scripts: readonly (readonly string[])[];
}

const firstSeed = drawFirstSeed();

const groups: Readonly<Record<string, Group>> = {
  seeds: {
    about: 'fresh seeds in every simulation; --seeds N sets their number',
    scripts: SIMULATIONS.map(({ words, seeds }) => [SIMULATOR, ...words, `--seed=${firstSeed}`, `--seeds=${seeds}`]),
  },
  controls: {
    about: 'every simulation must find each of its deliberate bugs',
    scripts: SIMULATIONS.map(({ words }) => [SIMULATOR, ...words, '--controls']),
  },
  model: {
    about: 'an exhaustive search of small models of the protocol and the recovery; needs spin',
    scripts: [['test/long/model/main.ts']],
  },
  mutants: {
    about: 'small bugs planted in the safety core, which the tests should catch; see its --help',
    scripts: [['test/long/mutants/main.ts']],
  },
  'dead-ends': {
    about: 'the remedies must lead out of each interrupted change; see its --help',
    scripts: [['test/long/dead-ends/main.ts']],
  },
  vm: {
    about: 'a host with its own kernel: power cuts, pulled disks and cables, SELinux; needs root',
    scripts: [[...VITEST, '--config=test/long/vm/vitest.config.ts']],
  },
  platforms: {
    about: 'Wine, an imitated Mac and an arm64 node; needs root and the set-up',
    scripts: [[...VITEST, '--config=test/long/platforms/vitest.config.ts']],
  },
  // The trials share their launcher, and its option --etcd, with the benchmarks.
  ...Object.fromEntries(
    Object.entries(trials).map(([name, { about }]) => [name, { about, scripts: [['test/bench/main.ts', name]] }]),
  ),
};

const [chosen, ...options] = new Command('npm run test:long --')
  .description('Runs the long tests. All of them together take many hours.')
  .addArgument(new Argument('[group]', 'only this one').choices(Object.keys(groups)))
  .argument('[options...]', "for the group's programs")
  .passThroughOptions()
  .addHelpText(
    'after',
    ['\nGroups:', ...Object.entries(groups).map(([name, { about }]) => `  ${name.padEnd(11)} ${about}`)].join('\n'),
  )
  .parse().args;

await testRun(async () => {
  if (!(await runScript(BUILD))) return false;
  const scripts = Object.entries(groups).flatMap(([name, group]) => ((chosen ?? name) === name ? group.scripts : []));
  const failed: string[] = [];
  for (const script of scripts) {
    const words = [...script, ...options];
    say(`\n> ${words.join(' ')}`);
    if (!(await runScript(words))) failed.push(words.join(' '));
  }
  for (const line of failed) say(`FAIL ${line}`);
  say(`${scripts.length - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0;
});
