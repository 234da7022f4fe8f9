/**
 * `synod-node`: everything that runs on a host, in one program. `run` is the node; `agent` serves one SSH session;
 * `supervise` keeps a node running where no service manager does; `pause` stops a node for a while; `inspect` reads a
 * data folder, and `salvage` does so for a recovery; `replay` executes archived segments on a backup, and `history`
 * answers reads from them; `backup` takes, copies or reads a scheduled backup; `maintenance` takes or releases the
 * host's maintenance lock; `drives` reads SMART; `send` writes backups to a folder for a node in a sandbox; `version`
 * prints the release. Each command loads only its own part, because a host runs several of these processes.
 */
import { parseArgs } from 'node:util';
import { nodeExitCodes } from '../shared/contract/common/exit-codes.ts';
import { installValidationMessages } from '../shared/contract/common/validation-messages.ts';
import { VERSION } from '../shared/basics/version.ts';

const USAGE = `usage: synod-node run --config FILE
       synod-node agent [--place home|system]
       synod-node supervise --node-dir DIR
       synod-node inspect --data DIR [--json] [--records FROM..TO]
       synod-node inspect --data DIR --recording [--json] [--from TIME] [--to TIME]
       synod-node maintenance enter|exit [--help]
       synod-node drives [FILE]
       synod-node version`;

async function main(argv: readonly string[]): Promise<number> {
  const [command, ...rest] = argv;
  installValidationMessages();
  switch (command) {
    case 'run':
      return run(rest);
    case 'agent':
      return (await import('../programs/agent/agent.ts')).runAgent(rest);
    case 'supervise':
      return (await import('../programs/supervisor/supervise.ts')).runSupervisor(rest);
    case 'pause':
      return (await import('../programs/supervisor/pause-holder.ts')).runPauseHolder(rest);
    case 'password-thread':
      return (await import('../server/clients/password-thread.ts')).runPasswordHashWorker();
    case 'alert-thread':
      return (await import('../services/alerts/alert-thread.ts')).runAlertThread();
    case 'backup':
      return (await import('../services/backups/jobs.ts')).runBackupJob();
    case 'send':
      return (await import('../services/backups/sender.ts')).runBackupSender();
    case 'maintenance':
      return (await import('../programs/maintenance/command.ts')).runMaintenanceCommand(rest);
    case 'drives':
      return (await import('../monitoring/hardware/drives-command.ts')).runDrivesCommand(rest);
    case 'inspect':
      return inspect(rest);
    case 'salvage':
      return forEngine(command, async () =>
        (await import('../programs/inspect/salvage/command.ts')).runSalvageCommand(rest),
      );
    case 'replay':
      return forEngine(command, async () => (await import('../programs/inspect/replay/command.ts')).runReplayCommand());
    case 'history':
      return forEngine(command, async () =>
        (await import('../programs/inspect/replay/command.ts')).runHistoryCommand(),
      );
    case 'version':
    case '--version':
      process.stdout.write(`${VERSION}\n`);
      return nodeExitCodes.stopped;
    default:
      process.stderr.write(`${USAGE}\n`);
      return nodeExitCodes.badConfig;
  }
}

async function run(argv: readonly string[]): Promise<number> {
  try {
    const { values } = parseArgs({ args: [...argv], options: { config: { type: 'string' } } });
    if (values.config !== undefined) return (await import('./run-node.ts')).runNode(values.config);
    process.stderr.write(`synod-node run: --config FILE is missing\n${USAGE}\n`);
  } catch (error) {
    process.stderr.write(`synod-node run: ${(error as Error).message}\n${USAGE}\n`);
  }
  return nodeExitCodes.badConfig;
}

async function inspect(argv: readonly string[]): Promise<number> {
  try {
    return await (await import('../programs/inspect/command.ts')).runInspectCommand(argv);
  } catch (error) {
    process.stderr.write(`synod-node inspect: ${(error as Error).message}\n${USAGE}\n`);
    return nodeExitCodes.badConfig;
  }
}

/** The engine shows the last line of a failure. */
async function forEngine(command: string, work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    process.stderr.write(`synod-node ${command}: ${(error as Error).message}\n`);
    return nodeExitCodes.crashed;
  }
}

main(process.argv.slice(2)).then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`synod-node: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exit(nodeExitCodes.crashed);
  },
);
