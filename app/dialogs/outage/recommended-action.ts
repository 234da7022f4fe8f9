/** The engine's recommended step as a line and buttons, for a cluster's status band and its card. */
import type { Runbook } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { type ClusterView, mayBeActiveFault, type Operation } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { goToRoute } from '../../route/router.ts';
import { changeAction, type RemedyAction, remedyActionsOf } from '../remedy-actions.ts';
import { isTrialClusterDown } from './restart-trial.tsx';

type MarkedAction = RemedyAction & { readonly testId: string };

export interface RecommendedAction {
  /** null: no cause is known. */
  readonly cause: string | null;
  readonly nextStep: string | null;
  readonly actions: readonly MarkedAction[];
  readonly runbook: Runbook | undefined;
}

/** Nobody would read more buttons than this in an emergency. */
const MAX_ACTIONS = 2;
/** The number of characters that fit on one line of a small window. */
const MAX_CHARACTERS = 130;
const TRIAL_DOWN = 'The trial hosts are not running. They stop when this computer restarts, but keep their data.';
const TEST_IDS: Partial<Record<Remedy['kind'], string>> = { healFaults: 'heal-all', recoverCluster: 'outage-recover' };

export function recommendedActionFor(cluster: ClusterView): RecommendedAction {
  const { diagnoses, health, wayOut, change, hasLostMajority } = cluster;
  if (isTrialClusterDown(cluster))
    return { cause: TRIAL_DOWN, nextStep: 'Start the hosts.', actions: [], runbook: undefined };
  const remedies = wayOut?.remedies ?? [];
  const isOfChange = wayOut?.isOfChange === true;
  const always: Remedy[] = [
    ...(cluster.faults.some(mayBeActiveFault) ? [{ kind: 'healFaults' } as const] : []),
    ...(hasLostMajority && change?.state !== 'blocking' ? [{ kind: 'recoverCluster' } as const] : []),
  ];
  const actions = [
    ...(isOfChange ? unfinishedChangeActions(cluster) : marked(remedies, cluster).slice(0, MAX_ACTIONS)),
    ...marked(always, cluster),
  ];
  const { overload } = health;
  if (
    overload &&
    health.level === 'ok' &&
    !wayOut &&
    !change &&
    cluster.unfinished.length === 0 &&
    actions.length === 0
  )
    return { ...adviceForOverload(overload, cluster), runbook: undefined };
  // For nodes that were stopped on request, the advice is to start them, which the button already says.
  const isStopped = !isOfChange && diagnoses.length > 0 && diagnoses.every(({ kind }) => kind === 'stopped');
  const isOnlyStart = isStopped && remedies.length > 0 && remedies.every(({ kind }) => kind === 'startNode');
  return {
    cause: causeOf(diagnoses.map(({ cause }) => cause)),
    nextStep: isOnlyStart ? null : (wayOut?.nextStep ?? null),
    actions: actions.filter(({ label }, at) => actions.findIndex((one) => one.label === label) === at),
    runbook: hasLostMajority
      ? 'majority-lost'
      : [...remedies, ...(health.remedies ?? [])].find((one) => one.runbook)?.runbook,
  };
}

/** A problem that the drill did not inject comes first, and keeps its advice. */
export function recommendedActionInDrill(
  cluster: ClusterView,
  drill: Pick<Operation, 'operationId' | 'title' | 'startedAtUnixMs' | 'isStopping'>,
): RecommendedAction & { areFaultsOfDrill?: boolean } {
  const faults = cluster.faults.filter(mayBeActiveFault);
  const isOwn = faults.every(({ command, operationId, injectedAtUnixMs }) =>
    command
      ? command.isOwn && !command.failure && injectedAtUnixMs >= drill.startedAtUnixMs
      : operationId === drill.operationId,
  );
  const areFaultsOfDrill = isOwn && faults.length > 0;
  if (!isOwn || (!areFaultsOfDrill && cluster.wayOut)) return recommendedActionFor(cluster);
  const injected = areFaultsOfDrill ? `, and has injected: ${faults.map((one) => one.title).join('; ')}` : '';
  const cause = `${drill.title} is ${drill.isStopping ? 'stopping' : 'running'}${injected}.`;
  const held = faults.flatMap(({ disables, pausesNodes, nodes }) => (disables || pausesNodes ? nodes : []));
  const diagnoses = cluster.diagnoses.filter(
    ({ kind, nodeIds, remedies }) =>
      kind !== 'injectedFault' &&
      !remedies?.some((one) => one.kind === 'healFaults') &&
      (nodeIds.length === 0 || nodeIds.some((id) => !held.some(({ nodeId }) => nodeId === id))),
  );
  const first = diagnoses.find(({ level }) => level === 'bad') ?? diagnoses[0];
  const nextStep = drill.isStopping
    ? 'The drill ends when it has healed its faults and checked the recovery.'
    : 'The drill heals its faults when it ends or is stopped.';
  if (first === undefined) return { areFaultsOfDrill, cause, nextStep, actions: [], runbook: undefined };
  const other = recommendedActionFor({ ...cluster, diagnoses, faults: [], wayOut: { ...first, isOfChange: false } });
  const both = { ...other, areFaultsOfDrill, cause: `${other.cause} ${cause}` };
  // In an outage, healing is quicker than any repair.
  const isHealingFirst =
    cluster.health.level === 'bad' && cluster.wayOut?.remedies?.some(({ kind }) => kind === 'healFaults');
  if (!isHealingFirst || drill.isStopping) return both;
  return { ...both, nextStep: `Stop the drill first, to heal its faults. ${other.nextStep ?? ''}`.trim() };
}

export function adviceForOverload(
  { text, nextStep, hostIds }: NonNullable<ClusterView['health']['overload']>,
  cluster: ClusterView,
) {
  const toHost = {
    label: hostIds.length === 1 ? 'Go to the host' : 'Go to the first host',
    run: () => goToRoute({ screen: 'host', hostId: hostIds[0] ?? '', tab: 'overview' }),
    testId: 'busy-host',
  };
  return { cause: text, nextStep, actions: [toHost, ...marked([{ kind: 'showClients' }], cluster)] };
}

/** "Continue" and "Abandon" for a change that is interrupted or not applied. */
export function unfinishedChangeActions(cluster: ClusterView): MarkedAction[] {
  const { state, remedies = [] } = cluster.change ?? {};
  // "Continue" would hide that there is a choice, and which cluster is given up.
  const choices = remedies.filter(({ kind }) => kind === 'keepCluster' || kind === 'keepClusterOnHost');
  if (choices.length > 1) return marked(choices, cluster);
  const firstOf = (isAbandon: boolean) =>
    remedyActionsOf(
      remedies.filter(({ kind }) => (kind === 'abandonChange') === isAbandon),
      cluster,
    ).slice(0, 1);
  return [
    ...firstOf(false).map((action) => ({
      ...action,
      label: state === 'maintenance' ? 'End the maintenance…' : 'Continue…',
      testId: 'change-continue',
    })),
    ...firstOf(true).map((action) => ({ ...action, label: 'Abandon…', testId: 'change-abandon' })),
  ];
}

/** Nodes that are to be started share one button. */
function marked(remedies: readonly Remedy[], cluster: ClusterView): MarkedAction[] {
  const { clusterId, nodes } = cluster;
  const toStart = nodes.filter(({ name }) => remedies.some(({ kind, node }) => kind === 'startNode' && node === name));
  const nodeIds = toStart.map(({ nodeId }) => nodeId);
  const label = `Start ${formatList(toStart.map(({ name }) => name))}…`;
  const firstStart = remedies.find(({ kind }) => kind === 'startNode');
  return remedyActionsOf(
    remedies.filter((one) => one.kind !== 'startNode' || one === firstStart),
    cluster,
  ).map(({ kind, ...action }) =>
    kind === 'startNode' && toStart.length > 1
      ? { ...changeAction(label, { kind: 'nodesStart', clusterId, nodeIds }), testId: 'outage-end' }
      : { ...action, testId: TEST_IDS[kind] ?? 'remedy' },
  );
}

function causeOf([first, ...others]: readonly string[]): string | null {
  if (first === undefined) return null;
  const all = [first, ...others].join(' ');
  return others.length === 0 || all.length <= MAX_CHARACTERS ? all : `${first} Other problems: ${others.length}.`;
}
