/** `npm run test:system [-- GROUP…]`: the tests that need root, a browser, Electron, other programs, or much time. */
import { Argument, Command } from 'commander';
import { systemGroups } from './groups.ts';
import { isLinux, runScript, testRun, VITEST } from './test-run.ts';

const command = new Command('npm run test:system --')
  .description('Runs the system tests. They need root on Debian, and "npm run test:setup" first.')
  .addArgument(
    new Argument('[groups...]', 'only these; "core" is the part of each group that CI runs').choices(
      [...systemGroups.keys()].sort(),
    ),
  );
command.addHelpText(
  'after',
  `
Each group is a folder of test/system. Some names need explaining:
  node          real nodes, without a console
  cluster-node  parts of the node that need root
  engine        the engine, with real clusters over SSH
  electron      host scripts and other parts of the engine that need root or other programs
  hosts         lab hosts with systemd, sudo and firewalls
  e2e           the console in a browser
  desktop       the console in Electron
  cli, demo     the command line`,
);
if (!isLinux) command.error('The system tests need Linux.');
const groups = command.parse().args;

const files = groups.flatMap((group) => systemGroups.get(group) ?? []);
await testRun(() => runScript([...VITEST, '--project=system', ...files]));
