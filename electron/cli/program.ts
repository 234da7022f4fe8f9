/** All commands and options of `synod`. Each file in `commands/` has some. */
import { Command, type OutputConfiguration } from 'commander';
import { standbyCommands } from './commands/standby.ts';
import { defineCommandGroup } from './parsing/command.ts';
import { adoptCommands } from './commands/adopt.ts';
import { alertCommands } from './commands/alert.ts';
import { authCommands } from './commands/auth.ts';
import { backupCommands } from './commands/backup.ts';
import { certificateCommands } from './commands/certificates.ts';
import { clientLimitCommand, clientsCommand } from './commands/clients.ts';
import { clusterCommands } from './commands/cluster.ts';
import { clusterFileCommand } from './commands/cluster-file.ts';
import { clusterConfigureCommand } from './commands/configure.ts';
import { consoleCommands } from './commands/console.ts';
import { drillCommands } from './commands/drill.ts';
import { faultCommands } from './commands/fault.ts';
import { helpCommands } from './commands/help.ts';
import { historyCommands } from './commands/history.ts';
import { hostCommands } from './commands/host.ts';
import { hostCheckCommand } from './commands/host-check.ts';
import { hostHealthCommand } from './commands/host-health.ts';
import { hostImportCommand } from './commands/host-import.ts';
import { hostLoginCommands } from './commands/host-login.ts';
import { incidentCommands } from './commands/incident.ts';
import { incidentBundleCommands } from './commands/incident-bundle.ts';
import { keyCommands } from './commands/kv.ts';
import { keyChangeCommands } from './commands/kv-changes.ts';
import { keyFileCommands } from './commands/kv-files.ts';
import { keyHistoryCommands } from './commands/kv-history.ts';
import { leaseCommands } from './commands/lease.ts';
import { memberCommands } from './commands/members.ts';
import { nodeCommands } from './commands/node.ts';
import { planCommands } from './commands/plan.ts';
import { restoreCommands } from './commands/restore.ts';
import { slotsCommand } from './commands/slots.ts';
import { statusCommands } from './commands/status.ts';
import { whatIfCommands } from './commands/what-if.ts';
import { UsageError } from './printing/errors.ts';
import { printNote } from './printing/result.ts';
import type { GlobalOptions } from './starting/global-options.ts';
import { rememberSudoPassword } from './starting/with-engine.ts';
import { addHelpOverview } from './parsing/overview.ts';
import { checkOptionValues } from './parsing/options.ts';
import { setVerbose } from './printing/output.ts';
import { secretFromStdin } from './parsing/text-input.ts';
import { showUsageAfterErrors } from './parsing/wrong-use.ts';

/** In the order of each group's help. */
const commands = [
  consoleCommands,
  defineCommandGroup('host', 'manage the hosts of the fleet'),
  hostLoginCommands,
  hostImportCommand,
  hostCommands,
  hostCheckCommand,
  hostHealthCommand,
  defineCommandGroup('cluster', 'create, change and inspect clusters'),
  planCommands,
  clusterFileCommand,
  statusCommands,
  clusterCommands,
  clusterConfigureCommand,
  memberCommands,
  backupCommands,
  restoreCommands,
  adoptCommands,
  standbyCommands,
  clientsCommand,
  clientLimitCommand,
  nodeCommands,
  faultCommands,
  drillCommands,
  incidentCommands,
  whatIfCommands,
  incidentBundleCommands,
  alertCommands,
  historyCommands,
  slotsCommand,
  keyCommands,
  keyHistoryCommands,
  keyChangeCommands,
  keyFileCommands,
  leaseCommands,
  authCommands,
  certificateCommands,
].flat();

export function createCliProgram(version: string, output: OutputConfiguration): Command {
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
  for (const add of [...commands, ...helpCommands(program)]) add(program);
  addHelpOverview(program);
  checkOptionValues(program, printNote);
  showUsageAfterErrors(program);
  return program;
}
