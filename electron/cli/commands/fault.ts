import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { LONGEST_PAUSE_MS, USUAL_PAUSE_MS } from '../../../cluster-node/contract/fault.ts';
import { faultLayers } from '../../../cluster-node/contract/fault-description.ts';
import {
  aboutFault,
  describeFault,
  faultKinds,
  faultSettings,
  faultTtl,
} from '../../../cluster-node/contract/fault-kinds.ts';
import { formatDuration, listed } from '../../../cluster-node/contract/wording.ts';
import {
  ABOUT_CLIENTS,
  ABOUT_LAYER,
  bareNumber,
  bareRange,
  bareUnit,
  quantityOf,
  readClients,
  readSetting,
} from '../../contract/fault-forms.ts';
import { partitionNames } from '../../contract/partitions.ts';
import { targetRoles } from '../../contract/targets.ts';
import { act, actAll } from '../act.ts';
import { addConsentOption, type Consent } from '../consent.ts';
import { type GlobalOptions, printResult, UsageError, withEngine, withEngineToRead } from '../context.ts';
import { actionsOf, checkOrder, type FaultOrder, wordOf } from '../fault-order.ts';
import { faultTable } from '../fault-table.ts';
import { observedCluster, observedClusters } from '../observed.ts';
import { collect } from '../options.ts';
import type { ReadingClient } from '../reading-client.ts';
import { resolveStateDir } from '../state-dir.ts';
import { accepted } from '../values.ts';

type InjectOptions = Consent & Omit<FaultOrder, 'kind' | 'targets'> & { readonly cluster?: string };

const TARGETS = `names, ids, roles or labels such as rack=r1, separated by commas; roles: ${targetRoles.join(', ')}`;

/** `synod fault inject|pause|heal|list`. */
export function addFaultCommands(program: Command): void {
  const fault = program.command('fault').description('inject faults for tests; they end by themselves');
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);

  const inject = async (order: InjectOptions & FaultOrder) => {
    checkOrder(order);
    await withEngine(stateDir(), async (client) => {
      const cluster = await observedCluster(client, order.cluster);
      const operations = await actAll(client, actionsOf(cluster, order), order);
      const result = { ok: true, operation: operations.at(-1), ...(operations.length > 1 && { operations }) };
      printResult(program.opts<GlobalOptions>(), result, () =>
        operations.map(({ outcome, title }) => outcome ?? title),
      );
    });
  };

  const injecting = addConsentOption(fault.command('inject'))
    .description('disturb links, clients, disks or processes for a limited time')
    .addArgument(new Argument('[kind]', 'the kind of fault').choices(faultKinds.map(wordOf)).default('partition'))
    .argument('[nodes]', TARGETS)
    .option('--cluster <cluster>', 'the cluster, if there are several')
    .addOption(
      new Option('--partition <name>', 'the links of a named partition, around the nodes').choices(partitionNames),
    )
    .option('--isolate <node>', 'all links of this node, in both directions')
    .option('--cut <groups>', 'all links between two groups: "node-1,node-2|node-3"')
    .option('--link <pair>', 'one directed link: "node-1->node-2"; can be repeated', collect)
    .option('--from <clients>', ABOUT_CLIENTS, addClients)
    .addOption(new Option('--in <layer>', ABOUT_LAYER).choices(faultLayers))
    .addOption(ttlOption(faultTtl.usual, `at most ${formatDuration(faultTtl.max)}`))
    .addHelpText('after', kindsHelp())
    .action((word: string, targets: string | undefined, given: InjectOptions) =>
      inject({ ...given, targets, kind: faultKinds.find((kind) => wordOf(kind) === word) ?? 'partition' }),
    );
  addSettings(injecting);

  addConsentOption(fault.command('pause'))
    .argument('<node>', TARGETS)
    .description("pause a node's process (SIGSTOP); it does not answer, but its connections stay open")
    .option('--cluster <cluster>', 'the cluster, if there are several')
    .addOption(
      ttlOption(USUAL_PAUSE_MS, `at most ${formatDuration(LONGEST_PAUSE_MS.system)} for nodes in system folders`),
    )
    .action((targets: string, given: InjectOptions) => inject({ ...given, targets, kind: 'pause' }));

  fault
    .command('heal')
    .argument('[fault]', 'id of the fault; default: all faults')
    .description('end one fault or all faults now')
    .option('--cluster <cluster>', 'the cluster, if there are several')
    .action(async (faultId: string | undefined, given: { cluster?: string }) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(stateDir(), async (client) => {
        if (faultId !== undefined) await findCommands(client, faultId);
        const { clusterId, faults } = await observedCluster(client, given.cluster);
        if (faultId !== undefined && !faults.some((fault) => fault.faultId === faultId))
          throw new UsageError(`no fault "${faultId}". For a list: synod fault list`);
        const operation = await act(
          client,
          faultId === undefined ? { kind: 'healAll', clusterId } : { kind: 'heal', clusterId, faultId },
          {},
        );
        printResult(options, { ok: true, operation }, () => operation.outcome ?? operation.title);
      });
    });

  fault
    .command('list')
    .description('list faults and when they end')
    .option('--cluster <cluster>', 'only faults of this cluster')
    .action(async (given: { cluster?: string }) => {
      const options = program.opts<GlobalOptions>();
      await withEngineToRead(stateDir(), async (client) => {
        await findCommands(client);
        const clusters = await observedClusters(client, given.cluster);
        const faults = clusters.flatMap((cluster) => cluster.faults);
        printResult(options, { ok: true, faults }, () => faultTable(faults));
      });
    });
}

function addClients(text: string, before: readonly string[] = []): string[] {
  const clients = readClients([...before, text].join());
  if (!Array.isArray(clients)) throw new InvalidArgumentError(clients.message);
  return clients;
}

/** Does not delay the healing of a fault that is known. */
async function findCommands(client: ReadingClient, wanted?: string): Promise<void> {
  const { clusters } = await client.fleet.get();
  if (clusters.some(({ faults }) => faults.some(({ faultId }) => faultId === wanted))) return;
  // An engine of an earlier release lacks the call.
  await client.drills.findCommands().catch(() => null);
}

function ttlOption(usualMs: number, limit: string): Option {
  return new Option('--ttl <duration>', `the fault ends after this time, in seconds or with a unit; ${limit}`)
    .argParser((text) => accepted(readSetting(faultTtl, text, 's')))
    .default(usualMs, formatDuration(usualMs));
}

function addSettings(command: Command): void {
  for (const [name, setting] of Object.entries(faultSettings)) {
    const kinds = faultKinds.filter((kind) => describeFault(kind).settings.some((one) => one === name));
    const what = setting.label.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase());
    const values = `${bareRange(setting)} ${bareUnit(setting)} (default: ${bareNumber(setting, setting.usual)})`;
    command.option(
      `--${name} <${quantityOf(setting)}>`,
      `${what}, for ${listed(kinds.map(wordOf))}: ${values}`,
      (text) => accepted(readSetting(setting, text)),
    );
  }
}

function kindsHelp(): string {
  return ['\nKinds:', ...faultKinds.map((kind) => `  ${wordOf(kind).padEnd(27)}${aboutFault(kind)}`)].join('\n');
}
