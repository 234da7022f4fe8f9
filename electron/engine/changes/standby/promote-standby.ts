/** Promotes a standby. Its leader does the work, so the promotion ends properly even if this console does not. */
import { CLIENT_ARRIVAL_MS } from '../../../../cluster-node/shared/contract/clients/client-arrival.ts';
import { isStandbyStage, type StandbyReport } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { asSentence, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { PromotionResult, RequestSize } from '../../../../cluster-node/shared/contract/services/standby.ts';
import {
  formatLag,
  STANDBY_BEHIND_AFTER_MS,
  STANDBY_STOP_TEXTS,
} from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import { DEFAULT_REVISION_BUMP } from '../../../contract/changes/backup.ts';
import {
  type ClusterStatus,
  isServing,
  leaderMember,
  standbyReportOf,
} from '../../monitoring/status/cluster-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { replacementOf } from '../../monitoring/status/pair-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { pairsAfterReport } from '../../state/store/pure/pairs.ts';
import { endpointOf, type StoredCluster } from '../../state/store/records.ts';
import { LEASES_END_WARNING } from '../generations/steps/lease-words.ts';
import { changePairsStep } from '../install/cluster/change-pairs.ts';
import { CLUSTER_WIDE_STEP, type ClusterStepContext, type ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change, ChangePlan } from '../runner/change.ts';
import { awaitHostReports, waitForStatus } from '../runner/follow.ts';
import { isRiskAccepted, type PlannedRisk } from '../runner/risks.ts';
import { limitsToCheck, measureRequests, withFittedSettings } from './fit-before-promotion.ts';
import { findPasswordUsers, passwordUserWarnings } from './password-users.ts';
import type { ServiceGap } from './service-gap.ts';
import { findGapBeforePromotion, withServiceUpdate } from './update-before-promotion.ts';

const PROMOTE = { ...CLUSTER_WIDE_STEP, step: 'Freeze the source and open' };
const ASK_AGAIN_MS = 3000;

interface Facts {
  readonly cluster: StoredCluster;
  readonly status: ClusterStatus;
  readonly endpoints: readonly string[];
  readonly gap: ServiceGap | null;
  readonly passwordUsers: readonly string[] | null;
  readonly measured: RequestSize | null;
}

export const promoteStandbyChange: Change<{ readonly clusterId: string }, Facts, ProvisioningDeps> = {
  name: 'promoteStandby',
  offers: (status) => {
    const { clusterId, name } = status.cluster;
    if (!isStandbyStage(standbyReportOf(status)?.stage) || replacementOf(status.cluster)) return [];
    const request = { kind: 'standbyPromote', clusterId } as const;
    return [
      {
        request,
        title: `Promote ${name}`,
        run: 'Promote',
        targetId: clusterId,
        tone: 'plain',
        alias: 'standby switchover cutover disaster',
      },
    ];
  },
  async observe(deps, { clusterId }) {
    const { store, nodes } = deps;
    const status = await awaitHostReports(
      nodes,
      { clusterId },
      (now) => isServing(now) !== null && standbyReportOf(now)?.isFirstHand !== false,
    );
    const gap = await findGapBeforePromotion(deps, status);
    const passwordUsers = await findPasswordUsers(deps, status);
    const endpoints = store.listMembers(clusterId).map(endpointOf);
    const measured = await measureRequests(deps, status);
    return { gap, passwordUsers, measured, cluster: store.cluster(clusterId), status, endpoints };
  },
  plan(_, { cluster, status, endpoints, gap, passwordUsers, measured }) {
    const { name } = cluster;
    const report = standbyReportOf(status);
    const source = report?.source ?? 'the source';
    const isPending = isStandbyStage(report?.stage);
    const loss = report && lossOf(name, report);
    const noQuorum = isServing(status) ? [] : [`${name} has no quorum.`, ...nextStepsOf(status)];
    const text = `This freezes ${source}, and ${name} serves its clients at ${formatList(endpoints)}.`;
    let outcome: Awaited<ReturnType<typeof promote>> = null;
    const plan: ChangePlan<ProvisioningDeps> = {
      kind: 'standbyPromote',
      title: `Promote ${name}`,
      cluster,
      refusals: noQuorum.length > 0 || report ? noQuorum : [`${name} is not a standby.`],
      warnings: [
        ...(isPending && report?.verifiedMsAgo === null
          ? [`The contents of ${name} have not been compared with ${source} yet.`]
          : []),
        ...passwordUserWarnings(passwordUsers),
      ],
      risks: isPending && loss ? [{ kind: 'deletion', subject: name, text }, loss] : [],
      lock: 'some',
      steps: [
        {
          id: 'promote',
          title: 'Freeze the source and open the standby',
          effect: 'touchesData',
          isDone: !isPending,
          says: loss?.isPossible
            ? [
                `freeze ${source}, so that it refuses writes`,
                'copy its last writes, leases and users',
                `open ${name} to clients; if anything fails before that, thaw ${source}`,
              ]
            : [`freeze ${source} if it responds, or else as soon as it does`, `open ${name} to clients`],
          rows: [PROMOTE],
          run: (work) =>
            work.run.step(PROMOTE, async () => {
              if (report?.stage === 'released') outcome = `${name} was already promoted.`;
              else
                outcome = await promote(work, { source, acceptsLoss: isRiskAccepted({ kind: 'loss' }, work.accepted) });
              return outcome === null
                ? { state: 'unknown', detail: 'no leader responds' }
                : { state: 'succeeded', detail: 'open' };
            }),
        },
        { ...changePairsStep((now) => pairsAfterReport(now, 'promoted')), applies: () => outcome !== null },
      ],
      outcome: () =>
        outcome ?? {
          state: 'unknown',
          outcome: `It is unknown whether ${name} was promoted, because it has no leader that responds. Its next leader finishes the promotion or thaws ${source}. Check its status, and promote it again.`,
        },
    };
    return withFittedSettings(withServiceUpdate(plan, { status, gap }), { cluster, status, measured });
  },
};

/** Possible only, as long as the standby follows closely. */
function lossOf(name: string, { source, stop, lagMs, failure }: StandbyReport): PlannedRisk {
  if (stop === null && lagMs !== null && lagMs < STANDBY_BEHIND_AFTER_MS)
    return { kind: 'loss', isPossible: true, text: `If ${source} cannot be frozen, its last writes are lost.` };
  const cause = stop
    ? STANDBY_STOP_TEXTS[stop]
    : failure
      ? `${name} does not follow: ${asSentence(failure)}`
      : `${name} has not caught up.`;
  return {
    kind: 'loss',
    text: `${cause} ${describeAge(name, lagMs)} Revisions skip ahead, so watchers must read their keys again. ${LEASES_END_WARNING}`,
  };
}

const describeAge = (name: string, lagMs: number | null) =>
  `The data of ${name} is ${lagMs === null ? 'as old as the snapshot that it was created from' : `${formatLag(lagMs)} old`}, and later writes to the source would be lost.`;

/** Returns the outcome. null: unknown. Throws FailureError if the standby was not promoted. */
async function promote(work: ClusterStepContext, { source, acceptsLoss }: { source: string; acceptsLoss: boolean }) {
  const { deps, cluster, run } = work;
  const { clusterId, name } = cluster;
  const before = standbyReportOf(deps.nodes.status(clusterId));
  const result = await askLeader(work, acceptsLoss);
  if (result === null) return null;
  if (result.state === 'failed') {
    const { endpoints, indirectEndpoints = [] } = cluster.duties?.standby ?? {};
    const byHand =
      indirectEndpoints.length === endpoints?.length
        ? " Behind a load balancer it never will, so disarm the alarm at etcd's member."
        : '';
    const thaw = result.mayBeFrozen
      ? ` If ${source} was frozen, ${name} thaws it as soon as it responds.${byHand}`
      : '';
    const age = describeAge(name, standbyReportOf(deps.nodes.status(clusterId))?.lagMs ?? null);
    const message = `${name} was not promoted: ${asSentence(result.reason)}${thaw}`;
    if (result.exceedsLimits || result.isOutdated)
      throw new FailureError({
        kind: 'refused',
        message,
        nextStep: `Promote it again, which ${result.isOutdated ? 'brings it up to date' : 'raises its limits'} first.`,
        remedies: [{ kind: 'promoteStandby', cluster: name }],
      });
    throw new FailureError({
      kind: result.hasRival ? 'refused' : 'lossNotAccepted',
      message,
      nextStep: result.hasRival
        ? 'Find out which cluster has replaced the source, and make this one its standby.'
        : `Fix the cause, and promote it again. If the source is lost, accept the loss. ${age}`,
    });
  }
  const after = await awaitHostReports(
    deps.nodes,
    { clusterId, signal: run.signal },
    (now) => !isStandbyStage(standbyReportOf(now)?.stage),
  );
  const isOfEtcd = cluster.duties?.standby?.clusterId === undefined;
  const detach = isOfEtcd ? [{ kind: 'detachSource', cluster: name } as const] : [];
  run.recommend([{ kind: 'showAccess', cluster: name }, ...detach]);
  if (!isStandbyStage(before?.stage)) return `${name} was already promoted.`;
  const pause = result.frozenMs === null ? '' : ` after a pause of ${Math.round(result.frozenMs)} ms`;
  const stopEtcd = ` Next, stop etcd: it can thaw, and some releases check no permissions while they are frozen. Then detach ${name}.`;
  const outcome = result.isComplete
    ? `${name} serves clients${pause}, and no write was lost. ${source} stays frozen.`
    : `${name} serves clients, with data that was ${before?.lagMs == null ? 'of unknown age' : `${formatLag(before.lagMs)} old`}. It freezes ${source} as soon as that responds. Restart the clients that hold leases.`;
  const awaited =
    standbyReportOf(after)?.clientsAwaitedMs === undefined
      ? ''
      : ` ${name} reports an outage unless a client arrives within ${CLIENT_ARRIVAL_MS / 1000} s.`;
  return outcome + awaited + (isOfEtcd ? stopEtcd : '');
}

/** null: no leader has answered for a long time. */
async function askLeader(work: ClusterStepContext, acceptsLoss: boolean) {
  const {
    deps: { nodes, clock },
    cluster: { clusterId },
    run,
  } = work;
  const bumpIfLossy = acceptsLoss ? DEFAULT_REVISION_BUMP : null;
  const mustBeUpToDate = !isRiskAccepted({ kind: 'lockout' }, work.accepted);
  const order = { requestId: run.operationId, bumpIfLossy, limits: limitsToCheck(work), mustBeUpToDate };
  for (let heardAtUnixMs = clock(); clock() - heardAtUnixMs < progressTimeoutsMs.agreement;) {
    const leader = leaderMember(nodes.status(clusterId));
    const params = leader && { nodeId: leader.nodeId, ...order, timeoutMs: ASK_AGAIN_MS };
    const result: PromotionResult | null =
      params && (await nodes.agents.call(leader.hostId, 'promoteStandby', params).catch(() => null));
    if (result !== null && result.state !== 'running') return result;
    if (result !== null && standbyReportOf(nodes.status(clusterId))?.isFirstHand) heardAtUnixMs = clock();
    const wait = { clusterId, timeoutMs: progressTimeoutsMs.nextSample / 10, signal: run.signal };
    await waitForStatus(nodes, wait, () => null);
  }
  return null;
}
