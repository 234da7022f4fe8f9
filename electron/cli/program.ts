/** All commands and options of `synod`. Each file in `commands/` adds some. */
import { Command, Help, type OutputConfiguration } from 'commander';
import { addAlertCommands } from './commands/alert.ts';
import { addAuthCommands } from './commands/auth.ts';
import { addCaCommands } from './commands/ca.ts';
import { addClientsCommand } from './commands/clients.ts';
import { addClusterCommands } from './commands/cluster.ts';
import { addCompletionCommand } from './commands/completion.ts';
import { addDemoCommand } from './commands/demo.ts';
import { addDrillCommands } from './commands/drill.ts';
import { addFailoverCommand } from './commands/failover.ts';
import { addFaultCommands } from './commands/fault.ts';
import { addHelpCommand } from './commands/help.ts';
import { addHistoryCommands } from './commands/history.ts';
import { addHostCommands } from './commands/host.ts';
import { addIncidentCommands } from './commands/incident.ts';
import { addKeyValueCommands } from './commands/kv.ts';
import { addLabCommands } from './commands/lab.ts';
import { addLeaseCommands } from './commands/lease.ts';
import { addNodeCommands } from './commands/node.ts';
import { addRunbookCommand } from './commands/runbook.ts';
import { addServeCommands } from './commands/serve.ts';
import { addSlotsCommand } from './commands/slots.ts';
import { addStatusCommand } from './commands/status.ts';
import { type GlobalOptions, note, UsageError } from './context.ts';
import { checkOptionValues } from './options.ts';
import { secretFromStdin } from './secret.ts';
import { keepSudoPassword } from './sudo-password.ts';
import { sayUsageAfterErrors } from './wrong-use.ts';

export function createProgram(version: string, output: OutputConfiguration): Command {
  const program = new Command('synod')
    .description('Provision, operate, break and explain real Paxos clusters over SSH')
    .version(version)
    .option('--state <dir>', 'state folder (default: SYNOD_STATE, else the standard folder of this system)')
    .option('--json', 'print one JSON object on stdout')
    .option('--sudo-password-stdin', 'read the sudo password from stdin, for hosts where sudo asks')
    .exitOverride()
    // Omits "[options]", which all commands have, to leave room for the descriptions.
    .configureHelp({
      minWidthToWrap: 20,
      subcommandTerm: (one) => new Help().subcommandTerm(one).replace(' [options]', ''),
    })
    .configureOutput(output);
  program.hook('preAction', async (_program, command) => {
    const { state, sudoPasswordStdin } = program.opts<GlobalOptions>();
    const word = command.parent === program ? command.name() : '';
    if (word === 'demo' && state !== undefined)
      throw new UsageError('the demo has a temporary state folder. For hosts in yours: synod lab up');
    if (!sudoPasswordStdin) return;
    if (['demo', 'serve', 'start'].includes(word))
      throw new UsageError("the console asks for sudo's password when it needs it; omit --sudo-password-stdin");
    keepSudoPassword(await secretFromStdin('--sudo-password-stdin', "sudo's password: "));
  });
  addDemoCommand(program);
  addServeCommands(program);
  addLabCommands(program);
  addHostCommands(program);
  addClusterCommands(program);
  // `synod status` is short for `synod cluster status`.
  addStatusCommand(program, program);
  addClientsCommand(program);
  addNodeCommands(program);
  addFailoverCommand(program);
  addFaultCommands(program);
  addDrillCommands(program);
  addIncidentCommands(program);
  addAlertCommands(program);
  addHistoryCommands(program);
  addSlotsCommand(program);
  addKeyValueCommands(program);
  addLeaseCommands(program);
  addAuthCommands(program);
  addCaCommands(program);
  addRunbookCommand(program);
  addCompletionCommand(program);
  addHelpCommand(program);
  checkOptionValues(program, note);
  sayUsageAfterErrors(program);
  return program;
}
