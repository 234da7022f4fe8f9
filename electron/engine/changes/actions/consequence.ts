/**
 * Computes what an action would do: which voters would still run, which links would be cut, who could lead, and how
 * long writes would stop. Pure. Impossible actions are refused. Dangerous ones only get a warning, because Synod is
 * also for breaking a cluster on purpose. An action whose goal is already reached is not refused; it does nothing.
 */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Action, ActionConsequence } from '../../../contract/changes/actions.ts';
import type { Consent } from '../../../contract/changes/consent.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import type { DomainTolerance } from '../../../contract/model/survival.ts';
import { type ClusterStatus, clusterStatusOf, memberBySlot } from '../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow, quorumSummary } from '../../monitoring/status/connectivity.ts';
import { CutLinks } from '../../monitoring/status/links.ts';
import { maintenanceCautions, maintenanceOf } from '../../monitoring/status/maintenance.ts';
import { describeHangingDisks } from '../../monitoring/status/node-words.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';
import { closedRoleOf } from '../../monitoring/status/pair-status.ts';
import { currentDomainTolerance, domainLossWarnings } from '../../monitoring/status/survival.ts';
import { type Advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { consentOf } from '../runner/consent.ts';
import type { ConsequenceDraft } from './draft.ts';
import { NO_CLIENT_SERVED_MESSAGE, servesNoClient } from './faults/traffic.ts';
import { actionKindOf } from './registry.ts';

export function actionConsequenceOf(observed: ObservedCluster, action: Action): ActionConsequence {
  const status = clusterStatusOf(observed);
  const already = noOpMessage(status, action);
  const draft = already === null ? actionKindOf(action).consequence(status, action) : nothingToDo(status, already);
  const { runs = [] } = draft;
  const words = actionLabelsOf(status, action);
  // Every fault disrupts. So does the restart of a single voter, which has no other way.
  const isOnPurpose = actionKindOf(action).disrupts || 'ttlMs' in action || status.voters.length === 1;
  return {
    ...completed(status, draft, isOnPurpose),
    title: words.title,
    runs: stepLinesOf(runs),
    runsOnHosts: runs,
    words,
    ...(already !== null && { isNoOp: true }),
    ...(closedRoleOf(status) && { isClosed: true }),
  };
}

export const stepLinesOf = (runs: ActionConsequence['runsOnHosts']) => runs.map(({ host, what }) => `${host}: ${what}`);

/**
 * The current consent, to compare with the one that the operator gave. undefined: the action cannot be worse than its
 * preview.
 */
export function consentToCheck({ before, after, consent }: ActionConsequence): Consent | undefined {
  const discards = consent?.abandons !== undefined || consent?.replacesLimit;
  return consent?.outage || discards || after.working < before.working ? consent : undefined;
}

/** "node-2 is already the leader; nothing to do." null: there is something to do, or that is unknown. */
export function noOpMessage(status: ClusterStatus, action: Action): string | null {
  const what = actionKindOf(action).already?.(status, action) ?? null;
  return what === null ? null : `${what}; nothing to do.`;
}

export function actionLabelsOf(status: ClusterStatus, action: Action): ActionConsequence['words'] {
  const kind = actionKindOf(action);
  const own = kind.words?.(status, action);
  const title = kind.title(status, action);
  const targetId = 'nodeId' in action ? action.nodeId : action.clusterId;
  return { title, run: title, targetId, tone: 'plain', ...own };
}

function nothingToDo(status: ClusterStatus, already: string): ConsequenceDraft {
  return { refusals: [], warnings: [already], runs: [], after: connectivityNow(status) };
}

function completed(status: ClusterStatus, draft: ConsequenceDraft, isOnPurpose: boolean) {
  const { interruptionMs = 0, quorumBackMs = null, undo = null } = draft;
  const before = quorumSummary(connectivityNow(status), status);
  const after = quorumSummary(draft.after, status);
  const availability = availabilityAt(draft.after, status.quorumSize);
  const predicted = memberBySlot(status, availability.leader);
  const unheard = status.members.filter((member) => member.alive === null).map((member) => member.name);
  const warnings: Advice[] = [...draft.warnings];
  // If the quorum is unknown anyway, an action that takes no node away must not be blocked: it may be the repair.
  const isNoWorse = before.writable === null && after.working >= before.working;
  const warnOfOutage = (text: string) =>
    warnings.unshift({ kind: isOnPurpose || isNoWorse ? 'interruption' : 'outage', text } satisfies Risk);
  const serving = status.working.filter((slot) => draft.after.alive.includes(slot));
  const mayStopWrites = () => !draft.onlyStarts && before.writable !== false && after.writable !== true;
  if (mayStopWrites()) warnOfOutage(quorumLoss(status, after));
  else if (after.writable && servesNoClient(status, draft)) {
    after.writable = null;
    warnOfOutage(`Writes may stop: ${NO_CLIENT_SERVED_MESSAGE}.`);
  } else if (after.writable && draft.stopsVoter && draft.after.cut.length > 0 && serving.length < status.quorumSize) {
    after.writable = null;
    warnOfOutage('Writes may stop: not all remaining nodes can reach the current leader.');
  } else if (after.writable && after.tolerates === 0 && before.tolerates > 0)
    warnings.push(`${quorumBackMs === null ? 'Afterwards' : 'Until then'} no further failure is tolerated.`);
  else if (after.writable && after.tolerates > 0) warnings.push(...newRisks(status, draft));
  if (draft.stopsAll && !mayStopWrites()) warnOfOutage(draft.stopsAll);
  if (after.working < before.working) warnings.push(...maintenanceCautions(status).map(({ cause }) => cause));
  warnings.push(...describeHangingDisks(status));
  if (unheard.length > 0)
    warnings.push(
      `${formatList(unheard)} ${unheard.length === 1 ? 'is' : 'are'} not reporting; these numbers include only the other nodes.`,
    );
  return {
    ...refusalAndWarningFields(draft.refusals, warnings),
    ...(draft.result !== undefined && { result: draft.result }),
    before,
    after,
    predictedLeader: predicted?.nodeId ?? null,
    expectedUnavailabilityMs: after.writable === true ? interruptionMs : quorumBackMs,
    undo,
    cutLinks: draft.cutLinks ?? [],
    consent: {
      ...consentOf(status, {
        outage: draft.stopsAll !== undefined || mayStopWrites(),
        serving,
      }),
      maintenance: maintenanceOf(status)?.nodeId,
      ...(draft.abandons !== undefined && { abandons: draft.abandons, serving: [] }),
      ...(draft.replacesLimit !== undefined && { replacesLimit: draft.replacesLimit, serving: [] }),
    },
  };
}

/** The racks and sites that the cluster can lose now, but not after the action. */
function newRisks(status: ClusterStatus, { after, quorumBackMs = null }: ConsequenceDraft): string[] {
  const before = currentDomainTolerance(status);
  const isNew = ({ key, stopsWrites }: DomainTolerance) =>
    stopsWrites.some((value) => before.some((one) => one.key === key && !one.stopsWrites.includes(value)));
  const survival = currentDomainTolerance(status, { working: after.alive, cut: new CutLinks(after.cut) });
  return domainLossWarnings(survival.filter(isNew), quorumBackMs === null ? 'Afterwards' : 'Until then');
}

function quorumLoss(status: ClusterStatus, after: ActionConsequence['after']): string {
  const working = `${after.working} of ${after.voters} voters would work together, ${after.size} ${after.size === 1 ? 'is' : 'are'} needed.`;
  if (closedRoleOf(status))
    return `${status.cluster.name} serves no clients, but ${after.writable === null ? 'may lose' : 'loses'} its quorum: ${working}`;
  return after.writable === null ? `Writes may stop: ${working}` : `Writes stop: ${working}`;
}
