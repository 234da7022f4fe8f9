/** All commands and options of `synod`. Each file in `commands/` has some. */
import type { Command, OutputConfiguration } from 'commander';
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
import { peopleCommands } from './commands/people.ts';
import { planCommands } from './commands/plan.ts';
import { restoreCommands } from './commands/restore.ts';
import { slotsCommand } from './commands/slots.ts';
import { statusCommands } from './commands/status.ts';
import { whatIfCommands } from './commands/what-if.ts';
import { createProgramWith } from './program-frame.ts';

/** In the order of each group's help. */
const commands = [
  consoleCommands,
  peopleCommands,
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
  return createProgramWith((program) => [...commands, ...helpCommands(program)], version, output);
}
