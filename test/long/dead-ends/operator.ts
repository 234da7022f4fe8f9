/** An operator who knows nothing but what the program advises, and types its commands as they are printed. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from 'commander';
import { remedyHintsFor } from '../../../electron/cli/printing/hints.ts';
import { createCliProgram } from '../../../electron/cli/program.ts';
import { previewChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { until } from '../../fixtures/until.ts';
import type { Bed } from './bed.ts';

const MOST_REMEDIES = 10;
const program = createCliProgram('', {});
/** Remedies that only show something, give up the cluster or its data, or need another console. */
const NO_WAY_BACK: ReadonlySet<Remedy['kind']> = new Set([
  'showStatus',
  'showAccess',
  'showLog',
  'showClients',
  'showPlan',
  'showSetAside',
  'checkHosts',
  'readRunbook',
  'unwatchPorts',
  'backUpFromNode',
  'restoreBackup',
  'restoreInPlace',
  'undoRestore',
  'exportKeys',
  'saveKeys',
  'importKeys',
]);

/** A plan looks at every host, so it is not made again at once. */
const BETWEEN_PLANS_MS = 1500;

interface Manner {
  /** An unfinished change is given up, if that is offered. Otherwise it is continued. */
  readonly givesUp: boolean;
  /** Those of the last command's failure. */
  readonly ofFailure: readonly Remedy[];
}

/**
 * Returns when the cluster is healthy, nothing is unfinished and the plan is empty, or when it is gone. Throws at a
 * dead end.
 */
export async function followRemedies(bed: Bed, { givesUp, ofFailure: first }: Manner): Promise<void> {
  const tries = new Map<string, number>();
  let ofFailure = first;
  for (let count = 0; ; count++) {
    const view = await bed.view(Date.now());
    // New files go to the clients at once, as the program demands.
    if (view !== null && view.lifecycle !== 'destroying') await bed.connect({ isMidway: true });
    const commands = await until('health or advice', () => adviceOf(bed, { ofFailure, givesUp }), 45_000);
    if (commands === 'well') return;
    if (count === MOST_REMEDIES) throw new Error(`${MOST_REMEDIES} remedies did not lead out`);
    const [command = ''] = commands.toSorted((one, other) => (tries.get(one) ?? 0) - (tries.get(other) ?? 0));
    tries.set(command, (tries.get(command) ?? 0) + 1);
    ofFailure = (await bed.run(command))?.remedies ?? [];
  }
}

/** The commands in the order in which the program gives them. Throws while the cluster is not well and there is none. */
async function adviceOf(bed: Bed, { ofFailure, givesUp }: Manner) {
  const view = await bed.view();
  if (view === null) return 'well';
  const { clusterId, health, unfinished, remedies = [] } = view;
  const commandsOf = (all: readonly Remedy[]) => all.filter((one) => leadsBack(one, bed, view)).flatMap(commandOf);
  // The remedy that continues a change comes first, the one that gives it up last.
  const chosen = givesUp ? remedies.toReversed() : remedies;
  const recover = view.hasLostMajority ? [{ kind: 'recoverCluster', cluster: view.name } as const] : [];
  const commands = commandsOf([...recover, ...(health.remedies ?? []), ...ofFailure, ...chosen]);
  const isWell = health.level === 'ok' && unfinished.length === 0;
  if (!isWell && commands.length > 0) return commands;
  const plan = await previewChange(bed.engine, { kind: 'clusterApply', cluster: clusterId });
  if (isWell && plan.changes === 0 && plan.refusals.length === 0) return 'well';
  const apply = plan.changes > 0 ? [{ kind: 'applyPlan', cluster: view.name } as const] : [];
  const ofPlan = commandsOf([...ofFailure, ...(plan.remedies ?? []), ...apply]);
  if (ofPlan.length > 0) return ofPlan;
  await pause(BETWEEN_PLANS_MS);
  throw new Error(`no advice: ${[health.headline, health.detail, ...unfinished, ...plan.refusals].join(' ')}`);
}

/** The operator knows which host is gone for good, and finishes a destruction that has begun. */
function leadsBack({ kind, host }: Remedy, bed: Bed, { lifecycle }: ClusterView): boolean {
  if (kind === 'forgetHost') return host === bed.hosts.dead;
  if (kind === 'destroyCluster') return lifecycle === 'destroying';
  return !NO_WAY_BACK.has(kind) && host !== bed.hosts.dead;
}

function commandOf(remedy: Remedy): string[] {
  const command = remedyHintsFor({ remedies: [remedy] }, [])[0]?.split(': synod ')[1];
  return command === undefined ? [] : [[command, ...consentOptionsOf(command)].join(' ')];
}

/** The operator confirms what is advised, even if writes stop meanwhile. */
function consentOptionsOf(command: string): string[] {
  let found: Command = program;
  for (const word of command.split(' ')) found = found.commands.find((one) => one.name() === word) ?? found;
  const has = (option: string) => found.options.some(({ long }) => long === option);
  // A command that changes the hosts only with --apply asks only then.
  const asks = !has('--apply') || command.split(' ').includes('--apply');
  return asks ? ['--yes', '--accept-outage', '--refuse-clients'].filter(has) : [];
}
