/** Ends a successor's watch over its former source. The nodes watch only while their duties name the source. */
import {
  DETACHED_FREEZE,
  isStandbyStage,
  type StandbyReport,
} from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { StandbySource } from '../../../../cluster-node/shared/contract/services/standby.ts';
import { describeLackedWrites } from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import { type ClusterStatus, isServing, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { lackedWritesRemedies } from '../../monitoring/status/freeze-remedies.ts';
import { type Advice, advice, adviceText, remediesOf } from '../../state/failures/pure/advice.ts';
import { atStage, formerSourceOf, pairRoleOf, pairsAs, successorOf } from '../../state/store/pure/pairs.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { changePairsStep } from '../install/cluster/change-pairs.ts';
import { type DutiesFacts, observeDuties, planDuties, withoutSource } from '../install/cluster/duties.ts';
import type { ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { logFreeze } from './log-freeze.ts';
import { planLoginRevocation } from './revoke-login.ts';

interface Facts extends DutiesFacts {
  readonly status: ClusterStatus;
}

export const detachSourceChange: Change<{ readonly clusterId: string }, Facts, ProvisioningDeps> = {
  name: 'detachSource',
  offers(status) {
    const { clusterId, name, duties } = status.cluster;
    if (duties?.standby === undefined || refusalsOf(status).length > 0) return [];
    const request = { kind: 'standbyDetach', clusterId } as const;
    const title = titleOf(name, duties.standby);
    return [
      { request, title, run: 'Detach', targetId: clusterId, tone: 'plain', alias: 'standby former source forget' },
    ];
  },
  async observe(deps, { clusterId }) {
    const status = await awaitHostReports(deps.nodes, { clusterId }, (now) => isServing(now) !== null);
    return { ...(await observeDuties(deps, clusterId)), status };
  },
  plan(_, facts) {
    const { cluster, status } = facts;
    const { name } = cluster;
    const source = cluster.duties?.standby;
    const report = standbyReportOf(status);
    const revocation = planLoginRevocation(cluster, { isDestroyed: false });
    const done = source
      ? `${name} no longer watches ${source.name}, and has deleted its credentials for it.`
      : `${name} was already detached.`;
    const plan = planDuties(facts, { title: titleOf(name, source), edit: withoutSource, outcome: () => done });
    // Repeating the change reaches a source that was down.
    const former = pairsAs('standby', cluster, 'promoted', 'detached').at(-1)?.source ?? source;
    const unreached: string[] = [];
    const markSource = {
      id: 'markSource',
      title: 'Tell the former source',
      says: `${former?.name}: note that ${name} will no longer call`,
      async run(work: ClusterStepContext) {
        const known = work.deps.store.getCluster(former?.clusterId ?? '');
        if (known && !(await markAsDetached(work, known)))
          unreached.push(`${known.name} did not confirm. If it returns and alerts, detach ${name} again.`);
      },
    };
    return {
      ...plan,
      // A revocation changes the files of the nodes.
      touches: { changes: ['nodes'] },
      refusals: [...refusalsOf(status), ...(plan.refusals ?? [])],
      warnings: source && report?.stage !== 'released' ? warningsOf(name, source, report) : [],
      steps: [
        ...(former?.clusterId === undefined ? [] : [markSource]),
        // Before the certificate is forgotten, so that repeating an interrupted change revokes it.
        ...revocation.steps,
        ...plan.steps,
        changePairsStep((now) => atStage('detached', pairsAs('standby', now, 'promoted'))),
      ],
      async outcome(work) {
        const outcome = await plan.outcome(work);
        if (typeof outcome !== 'string') return outcome;
        const isFrozenEtcd = source && source.clusterId === undefined && report?.isSourceFrozen;
        const reuse = isFrozenEtcd ? ['etcd stays frozen until you run "etcdctl alarm disarm" there.'] : [];
        work.run.recommend(remediesOf(revocation.outcome).remedies);
        return [outcome, ...revocation.outcome.map(adviceText), ...reuse, ...unreached].join(' ');
      },
    };
  },
};

const titleOf = (name: string, source: StandbySource | undefined) =>
  `Detach ${name} from ${source?.name ?? 'its former source'}`;

function refusalsOf(status: ClusterStatus): Advice[] {
  const { cluster } = status;
  const { name } = cluster;
  const stage = standbyReportOf(status)?.stage;
  if (stage === undefined ? pairRoleOf(cluster) === 'standby' : isStandbyStage(stage))
    return [
      advice(
        `${name} was not promoted. To remove a standby, destroy it.`,
        { kind: 'destroyCluster', cluster: name },
        { kind: 'promoteStandby', cluster: name },
      ),
    ];
  // Repeating the change brings the duties to the nodes that were away.
  if (cluster.duties?.standby || formerSourceOf(cluster) || stage !== undefined) return [];
  const successor = successorOf(cluster)?.name;
  if (successor === undefined) return [`${name} has no former source.`];
  return [advice(`${name} is the former source. Detach its successor.`, { kind: 'detachSource', cluster: successor })];
}

function warningsOf(name: string, source: StandbySource, report: StandbyReport | undefined): Advice[] {
  const found = report?.formerSource;
  if (found?.isWiped) return [];
  const state = report ? 'is not frozen' : 'may not be frozen';
  const text = `${source.name} ${state}. If it returns, nothing freezes it, and it accepts writes that ${name} lacks.`;
  const lacked = found && describeLackedWrites(found, source.name, name);
  return [
    ...(report?.isSourceFrozen ? [] : [{ kind: 'loss', text } as const]),
    ...(lacked
      ? [advice(`${lacked} The status of ${name} will no longer say so.`, ...lackedWritesRemedies(found, source, name))]
      : []),
  ];
}

/** Otherwise a frozen cluster takes its successor's silence for an outage. That false alert is all that a failure costs. */
async function markAsDetached({ deps }: ClusterStepContext, source: StoredCluster) {
  const status = await awaitHostReports(deps.nodes, source, (now) => isServing(now) !== null);
  const nodes = status.members.filter(({ sample }) => sample?.serving.freeze === 'replaced');
  return logFreeze(deps, { clusterId: source.clusterId, nodes }, DETACHED_FREEZE);
}
