/** `synod host maintenance enter|exit` and `synod host reboot`. */
import type { Command } from 'commander';
import { turnBounds, turnWaitBounds } from '../../../cluster-node/contract/maintenance.ts';
import { listed } from '../../../cluster-node/contract/wording.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import { rebootWaitBounds } from '../../contract/maintenance.ts';
import { type Bounds, readDuration } from '../../contract/quantities.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { addConsentOption, agree, type Consent } from '../consent.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { findHost } from '../find.ts';
import { describeOutcome, follow } from '../follow.ts';
import { observedFleet } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { accepted } from '../values.ts';

interface Given extends Consent {
  readonly for?: number;
  readonly wait?: number;
  readonly why?: string;
  readonly force?: boolean;
  readonly run?: string;
  readonly allowDegraded?: boolean;
}

const duration = (bounds: Bounds) => (text: string) => accepted(readDuration(text, { ...bounds, step: 1 }));

const REBOOT = `
For each host: waits until it is safe, runs the command, reboots, and waits until
its nodes have caught up. Stops at the first failure. The same command, repeated
within a day, continues there. The computer that Synod runs on is never rebooted.`;

export function addHostMaintenanceCommands(host: Command, program: Command): void {
  const maintenance = host
    .command('maintenance')
    .description('let one host of a cluster go down, without incidents and alerts');

  maintenance
    .command('enter')
    .argument('<host>')
    .description('hand leadership over and silence the host; refused if a cluster would lose its quorum')
    .option('--for <duration>', 'when it ends by itself (default: 1h)', duration(turnBounds))
    .option('--wait <duration>', 'how long to wait until it is safe (default: 0s)', duration(turnWaitBounds))
    .option('--why <text>', 'the reason, for the audit')
    .action((name: string, given: Given) =>
      operate(program, (client, fleet) =>
        client.maintenance.enter({
          hostId: findHost(fleet, name).hostId,
          forMs: given.for,
          waitMs: given.wait,
          why: given.why,
        }),
      ),
    );

  maintenance
    .command('exit')
    .argument('<host>')
    .description("end the maintenance once the host's nodes have caught up")
    .option('--wait <duration>', 'how long to wait for them (default: 1m)', duration(turnWaitBounds))
    .option('--force', 'end it although they are not back')
    .option('--why <text>', 'the reason, for the audit')
    .action((name: string, given: Given) =>
      operate(program, (client, fleet) =>
        client.maintenance.exit({
          hostId: findHost(fleet, name).hostId,
          isForced: given.force,
          waitMs: given.wait,
          why: given.why,
        }),
      ),
    );

  addConsentOption(host.command('reboot'))
    .argument('<hosts...>')
    .description('reboot hosts one after another while their clusters keep serving')
    .option('--run <command>', 'run this as root on each host before its reboot')
    .option('--for <duration>', "each host's maintenance, and the limit of --run (default: 1h)", duration(turnBounds))
    .option('--wait <duration>', 'the limit of each wait (default: 15m)', duration(rebootWaitBounds))
    .option('--allow-degraded', 'go on while another node is down, if a quorum remains')
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', REBOOT)
    .action((names: string[], given: Given) =>
      operate(program, async (client, fleet) => {
        const hostIds = names.map((name) => findHost(fleet, name).hostId);
        await agree(given, { what: `This reboots ${listed(names)}, with everything that runs there.` });
        return client.maintenance.reboot({
          hostIds,
          command: given.run,
          forMs: given.for,
          waitMs: given.wait,
          allowsDegraded: given.allowDegraded,
          why: given.why,
        });
      }),
    );
}

async function operate(
  program: Command,
  start: (client: EngineClient, fleet: FleetSnapshot) => Promise<{ operationId: string }>,
): Promise<void> {
  const options = program.opts<GlobalOptions>();
  await withEngine(resolveStateDir(options.state), async (client) => {
    const { operationId } = await start(client, await observedFleet(client));
    const operation = await follow(client, operationId);
    printResult(options, { ok: true, operation }, () => describeOutcome(operation));
  });
}
