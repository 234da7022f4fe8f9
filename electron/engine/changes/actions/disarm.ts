/** Ends the alarms that clients have activated. An alarm that a node raises itself ends only with its cause. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { type ClusterStatus, isFrozenByStandby, isServing } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { pairRoleOf, pairsAs } from '../../state/store/pure/pairs.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { isRiskAccepted } from '../runner/risks.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';

export const alarmsDisarmAction: ActionKind<ActionOf<'alarmsDisarm'>> = {
  recordedAs: 'alarmsDisarm',
  title: ({ cluster }) => `Disarm the alarms of ${cluster.name}`,
  words: (status) => ({ run: isReplaced(status) ? 'Thaw' : 'Disarm' }),
  alias: 'nospace corrupt clear puts refused thaw frozen',
  offers: (status) => (isArmed(status) ? [{ kind: 'alarmsDisarm', clusterId: status.cluster.clusterId }] : []),
  consequence: (status) => {
    const warnings = [...stayingAlarms(status), ...thawRisks(status)];
    return {
      refusals:
        isServing(status) === false
          ? ['Only a quorum can disarm an alarm.', ...nextStepsOf(status)]
          : thawRefusals(status),
      warnings: isArmed(status) ? warnings : ['No node reports an alarm that a client has activated.', ...warnings],
      ...(isArmed(status) && warnings.length === 0 && { result: 'Puts are accepted again.' }),
      after: connectivityNow(status),
    };
  },
  // Do not wait for a running change, because the alarm may be blocking that change.
  waitsForNobody: true,
  async run({ disarm, recordThaw, nodes, accepted = [] }, run, { clusterId }) {
    const before = nodes.status(clusterId);
    // A standby may have frozen the cluster since the preview.
    const thaws = isRiskAccepted({ kind: 'loss' }, accepted);
    const ended = await disarm(clusterId, { thaws });
    if (thaws) await recordThaw(clusterId, run);
    const status = await awaitHostReports(nodes, { clusterId, signal: run.signal }, (now) => !isArmed(now));
    const { name } = status.cluster;
    const disarmed = ended.length === 0 ? [] : [`Disarmed ${formatList(ended)}.`];
    const thawed = isReplaced(before) ? [`${name} serves clients again.`] : [];
    const freeze = isFrozenByStandby(status) ? [`A standby keeps ${name} frozen.`] : thawed;
    const outcome = [...disarmed, ...freeze];
    return [...(outcome.length === 0 ? ['No activated alarms remain.'] : outcome), ...stayingAlarms(status)].join(' ');
  },
};

/** After a disaster, the pair may say so although the nodes were never frozen. */
const isReplaced = (status: ClusterStatus) => isFrozenByStandby(status) || pairRoleOf(status.cluster) === 'frozen';

function isArmed(status: ClusterStatus): boolean {
  return (
    isReplaced(status) ||
    status.members.some(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'activated'))
  );
}

/** Clients could write to both sides until the successor freezes the cluster again, which it does at once. */
function thawRefusals({ cluster, successor }: ClusterStatus): Advice[] {
  if (successor?.state !== 'serves' || pairsAs('source', cluster, 'promoted').length === 0) return [];
  const text = `${successor.name} serves the clients of ${cluster.name}, and keeps it frozen. To return to ${cluster.name}, make it a standby and promote it. To run both independently, detach ${successor.name} first.`;
  const wayBack = { kind: 'createStandby', cluster: cluster.name, source: successor.name } as const;
  return [advice(text, wayBack, { kind: 'detachSource', cluster: successor.name })];
}

function thawRisks(status: ClusterStatus): Risk[] {
  if (!isReplaced(status)) return [];
  const { cluster, successor } = status;
  const lacks = `${cluster.name} then serves clients again, without the writes that ${successor?.name ?? 'a promoted standby'} has taken.`;
  const both = 'If that cluster still runs or returns, clients can write to both, so destroy it first.';
  return [{ kind: 'loss', text: successor?.state === 'destroyed' ? lacks : `${lacks} ${both}` }];
}

function stayingAlarms({ members }: ClusterStatus): string[] {
  const full = members.filter(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'memoryShort'));
  if (full.length === 0) return [];
  return [
    `Puts are still refused on ${formatList(full.map(({ name }) => name))}: the quota alarm clears only when space is freed.`,
  ];
}
