/** `npm run test:system [-- GROUP…]`: the tests that need root, a browser, Electron, other programs, or much time. */
import { Argument, Command } from 'commander';
import { root } from '../fixtures/built.ts';
import { COMMITTED_COSTS, MEASURED_COSTS, readCosts, updateCosts } from './costs/table.ts';
import { systemFiles, systemGroups, testFiles } from './groups.ts';
import { runSystemTests } from './results/system-run.ts';
import { TreeResults } from './results/tree-results.ts';
import { isLinux, say, testRun } from './test-run.ts';

const command = new Command('npm run test:system --')
  .description(
    'Runs the system tests that a change can affect since they last passed, and the core tests on each new tree. They need root on Debian, and "npm run test:setup" first.',
  )
  .addArgument(
    new Argument('[groups...]', 'only these; "core" is the part of each group that CI runs').choices(
      [...systemGroups.keys()].sort(),
    ),
  )
  .option('--again', 'also run the files that have passed')
  .option('--save-costs', `run nothing, but copy the costs measured in this checkout to ${COMMITTED_COSTS}`);
command.addHelpText('after', '\nWithout a group, only test/system runs. test/README.md describes the groups.');
if (!isLinux) command.error('The system tests need Linux.');
const { again, saveCosts } = command.parse().opts<{ again?: true; saveCosts?: true }>();

if (saveCosts) {
  const rows = [...readCosts(MEASURED_COSTS)].filter(([file]) => testFiles.system?.includes(file));
  updateCosts(COMMITTED_COSTS, rows);
  say(`Updated ${rows.length} of ${testFiles.system?.length} files in ${COMMITTED_COSTS}.`);
} else {
  const chosen = new Set(command.args.flatMap((group) => systemGroups.get(group) ?? []));
  const files = command.args.length === 0 ? systemFiles : [...chosen];
  const results = new TreeResults(root);
  if (again) results.forgetPasses(files);
  await testRun((cleanUp) => runSystemTests(results, files, { options: ['--project=system'], cleanUp }));
}
