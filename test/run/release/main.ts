/** `npm run test:release [-- STAGE…]`: says whether this tree can be released. */
import { Argument, Command } from 'commander';
import { root } from '../../fixtures/built.ts';
import { TreeResults } from '../results/tree-results.ts';
import { BUILD, isLinux, runScript, say, testRun } from '../test-run.ts';
import { releaseStages } from './stages.ts';
import { runRelease } from './verdict.ts';

const stages = releaseStages();
const command = new Command('npm run test:release --')
  .description(
    'Runs all that a release needs. After a change, it repeats only CI and what the change can affect. It needs an idle machine, root on Debian, and "npm run test:setup" first.',
  )
  .addArgument(
    new Argument('[stages...]', 'run only these; the verdict still covers all').choices(stages.map(({ name }) => name)),
  )
  .option('--again', 'also run what has passed')
  .addHelpText('after', ['\nStages:', ...stages.map(({ name, about }) => `  ${name.padEnd(12)} ${about}`)].join('\n'));
if (!isLinux) command.error('The release tests need Linux.');
const { again } = command.parse().opts<{ again?: true }>();
const chosen = stages.filter(({ name }) => command.args.length === 0 || command.args.includes(name));

await testRun(async (cleanUp) => {
  const results = new TreeResults(root);
  if (!(await runScript(BUILD))) {
    say('Verdict: FAILED. This tree cannot be built.');
    return false;
  }
  if (again) results.forgetPasses(chosen.flatMap(({ steps }) => steps));
  return runRelease(results, stages, { chosen, cleanUp });
});
