/** `npm run test:system [-- GROUP…]`: the tests that need root, a browser, Electron, other programs, or much time. */
import { Argument, Command } from 'commander';
import { systemGroups } from '../groups.ts';
import { ALLOW_SKIPS } from './skips.ts';
import { isLinux, runScript, testRun, VITEST } from './test-run.ts';

const command = new Command('npm run test:system --')
  .description('Runs the system tests. They need root on Debian, and "npm run test:setup" first.')
  .addArgument(new Argument('[groups...]', 'only these').choices([...systemGroups.keys()].sort()))
  .option('--allow-skips', 'pass although this machine cannot run some tests');
if (!isLinux) command.error('The system tests need Linux.');
const groups = command.parse().args;
if (command.opts()['allowSkips']) process.env[ALLOW_SKIPS] = '1';

const files = groups.flatMap((group) => systemGroups.get(group) ?? []);
await testRun(() => runScript([...VITEST, '--project=system', ...files]));
