/** What all commands of `synod` share: the global options, the help's layout and the checks of the command line. */
import { Command, type OutputConfiguration } from 'commander';
import type { CommandEntry } from './parsing/command.ts';
import { UsageError } from './printing/errors.ts';
import { printNote } from './printing/result.ts';
import type { GlobalOptions } from './starting/global-options.ts';
import { rememberSudoPassword } from './starting/with-engine.ts';
import { addHelpOverview } from './parsing/overview.ts';
import { checkOptionValues } from './parsing/options.ts';
import { setVerbose } from './printing/output.ts';
import { secretFromStdin } from './parsing/text-input.ts';
import { showUsageAfterErrors } from './parsing/wrong-use.ts';

/** `entriesOf` lists the commands. It gets the program, because the help describes that. */
export function createProgramWith(
  entriesOf: (program: Command) => readonly CommandEntry[],
  version: string,
  output: OutputConfiguration,
): Command {
  const program = new Command('synod')
    .description('Provision, operate, test and troubleshoot etcd-compatible Paxos clusters over SSH')
    .version(version)
    .option('--state <dir>', "state directory (default: SYNOD_STATE, or this system's standard location)")
    .option('--json', 'print one JSON object on stdout')
    .option('--verbose', 'at a terminal, print the full output that a pipe gets')
    .option('--sudo-password-stdin', 'read the sudo password from stdin, for hosts that require it')
    .exitOverride()
    // Commander's built-in help command takes only one word, and no topics.
    .helpCommand(false)
    // Omits "[options]", which all commands have, to leave room for the descriptions.
    .configureHelp({
      minWidthToWrap: 20,
      subcommandTerm: (one) =>
        `${one.name()} ${one.usage()}`
          .replace(one.name() === 'help' ? ' [options]' : / \[(options|command)\]/g, '')
          .trim(),
    })
    .configureOutput(output);
  program.hook('preAction', async (_program, command) => {
    const { state, sudoPasswordStdin, verbose = false } = program.opts<GlobalOptions>();
    setVerbose(verbose);
    const word = command.parent === program ? command.name() : '';
    if (word === 'demo' && state !== undefined)
      throw new UsageError(
        'the demo uses a temporary state directory. To add test hosts to your own state directory: synod lab up',
      );
    if (!sudoPasswordStdin) return;
    if (['demo', 'serve', 'start'].includes(word))
      throw new UsageError('the console asks for the sudo password when needed; omit --sudo-password-stdin');
    rememberSudoPassword(await secretFromStdin('--sudo-password-stdin', 'sudo password: '));
  });
  for (const add of entriesOf(program)) add(program);
  addHelpOverview(program);
  checkOptionValues(program, printNote);
  showUsageAfterErrors(program);
  return program;
}
