/** Gives the judge what this console knows of a cluster. */

import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { backupAlertIn } from '../../../../cluster-node/shared/contract/services/backups.ts';
import type { HealthEvidence } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { type HealthVerdict, judgeHealth } from '../../../../cluster-node/shared/judgement/judge.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';
import { managedChangeOf } from './own-change.ts';
import { closedRoleOf } from './pair-status.ts';
import { describeDifferingSettings } from './running-settings.ts';

const verdicts = new WeakMap<ClusterStatus, HealthVerdict>();

export function healthVerdictOf(status: ClusterStatus): HealthVerdict {
  return verdicts.getOrInsertComputed(status, () => judgeHealth(evidenceOf(status)));
}

function evidenceOf(status: ClusterStatus): HealthEvidence {
  const { cluster, members, leaving, trends, isConsoleSlow = false, consoleProbes = [] } = status;
  const fenced = new Set(cluster.order?.fenced.map(({ nodeId }) => nodeId));
  const firing = members.flatMap(({ sample }) => sample?.alerts?.firing ?? []);
  const recurring = firing.filter(({ isRecurring }) => isRecurring).map(({ title }) => title);
  return {
    cluster,
    atUnixMs: status.nowUnixMs,
    voters: status.voters,
    settings: (cluster.lastApplied ?? cluster).settings ?? {},
    differingSettings: describeDifferingSettings(status),
    nodes: status.evidence,
    certificatesExpireAtUnixMs: status.certificatesExpireAtUnixMs,
    backupTrouble: backupAlertIn(members.flatMap(({ sample }) => sample?.backups ?? [])),
    // A slow console's probes time out even if the nodes are healthy.
    consolePaths: consoleProbes.filter(
      ({ state }) => !isConsoleSlow || (state !== 'dropped' && state !== 'unanswered'),
    ),
    isConsoleSlow,
    slowCommits: trends?.slowCommits ?? null,
    recurring: trends?.recurring.length ? trends.recurring : [...new Set(recurring)],
    faults: possiblyActiveFaults(status.faults).map(({ kind, nodes }) => ({
      name: faultName(kind),
      kind,
      nodeIds: nodes.map(({ nodeId }) => nodeId),
    })),
    formerMembers: leaving
      .filter(({ former, nodeId }) => former?.hasStoodDown === false && !fenced.has(nodeId))
      .map(({ name }) => name),
    successor: status.successor,
    closedAs: closedRoleOf(status),
    replaced: status.replaced,
    change: managedChangeOf(status),
    phase: phaseOf(status),
  };
}

function phaseOf({ cluster, members, isNew }: ClusterStatus): HealthEvidence['phase'] {
  const isAnySeen = members.some(({ fresh }) => fresh);
  if (cluster.lifecycle === 'destroying') return 'removing';
  if (isNew) return isAnySeen ? 'starting' : 'installing';
  const isUnborn = cluster.lifecycle === 'incomplete' && !cluster.wasProvisioned && cluster.generation === undefined;
  return isUnborn && !isAnySeen ? 'halfInstalled' : undefined;
}
