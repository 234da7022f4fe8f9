/** A cluster's status in full, for a pipe and for `--verbose`. Scripts read these lines. */
import { formatBallot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { clientEndpointOf } from '../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { isProbeFailure, type ProbePathState } from '../../../cluster-node/shared/contract/clients/probes.ts';
import {
  formatBytes,
  formatDuration,
  formatPercent,
  roundDuration,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import { lastErrorLines } from '../../../cluster-node/shared/contract/common/last-error.ts';
import { describeFiringAlert } from '../../contract/model/alert-view.ts';
import { describeAuthor } from '../../contract/model/authors.ts';
import { labelKeysOf, labelOf } from '../../contract/model/labels.ts';
import type { ClusterView, HostView, NodeView } from '../../contract/model/model.ts';
import { withoutStartOrHealRemedies } from '../../contract/model/remedies.ts';
import {
  couldArchiveLog,
  describeActiveBackupSchedule,
  describeDataAtRisk,
  describeBackupSchedule,
  takesBackups,
  ENABLE_ARCHIVING_ADVICE,
} from '../../contract/model/scheduled-backups.ts';
import { pendingSettingsOf } from '../../contract/model/settings.ts';
import { clusterQuotaOf } from '../../shared/node-figures.ts';
import { utcDay } from '../../shared/tables.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { type OutputLines } from '../printing/lines.ts';
import { isTerminal } from '../printing/output.ts';
import { recoverCommandHint } from '../printing/stopped.ts';
import { formatGrid } from '../printing/table.ts';
import { formatInstant } from '../printing/times.ts';

export function leaderOf({ nodes, leader, quorum }: ClusterView): string {
  return (
    nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.name ?? (quorum.tolerates === null ? 'unknown' : 'none')
  );
}

function leaderLine(cluster: ClusterView): string {
  const { leader } = cluster;
  const ballot = leader && ` under ballot ${formatBallot(leader.ballot)}, by ${leader.believedBy} of ${leader.asked}`;
  // Scripts search piped output for the longer label.
  return `${isTerminal('stdout') ? 'leader' : 'believed leader'}: ${leaderOf(cluster)}${ballot ?? ''}`;
}

function placementLines({ survival = [], leaderSite }: ClusterView): string[] {
  return [
    ...(leaderSite
      ? [`leader site: ${leaderSite.text}`, ...remedyHintsFor(leaderSite).map((hint) => `  ${hint}`)]
      : []),
    ...survival.map(({ text }) => `survival: ${text}`),
  ];
}

/** Empty while less than `fromRatio` of the quota is used. */
export function quotaLine({ nodes }: ClusterView, hosts: readonly HostView[], fromRatio = 0): string[] {
  const quota = clusterQuotaOf(nodes);
  if (quota === undefined || quota.usedRatio < fromRatio) return [];
  const host = hosts.find(({ hostId }) => hostId === quota.setBy?.hostId);
  const setBy = host ? `, set by the memory of ${host.name}` : '';
  return [`quota: ${formatPercent(quota.usedRatio)} of ${formatBytes(quota.quotaBytes)} used${setBy}`];
}

function certificatesLine({ certificatesExpireAtUnixMs: expireAt }: ClusterView): string[] {
  if (expireAt === null) return [];
  return [`certificates: ${expireAt < Date.now() ? 'expired on' : 'valid until'} ${utcDay(expireAt)}`];
}

/**
 * How many probes reach the node's client port, such as "3 of 3", plus the number of unmonitored paths. null: no probe
 * has run.
 */
function reachedBy({ clients }: ClusterView, memberSlot: number): string | null {
  const states = (clients?.paths ?? []).filter(({ to }) => to === memberSlot).map(({ state }) => state);
  const count = (isCounted: (state: ProbePathState) => boolean) => states.filter(isCounted).length;
  const [ok, broken, closed] = [
    count((one) => one === 'ok'),
    count(isProbeFailure),
    count((one) => one === 'notWatched'),
  ];
  if (ok + broken === 0) return closed === 0 ? null : 'not monitored';
  return `${ok} of ${ok + broken}${closed === 0 ? '' : `, ${closed} not monitored`}`;
}

export function conditionOf({ condition, standing, isVouchedFor }: NodeView): string {
  if (isVouchedFor) return 'working, according to peers';
  return standing === 'voter' ? condition : `${condition}, ${standing}`;
}

export function stoppedLines({ nodes }: ClusterView): string[] {
  return nodes.flatMap(({ name, stoppedBy }) => {
    if (stoppedBy === undefined) return [];
    const why = stoppedBy.why === null ? '' : `: ${stoppedBy.why}`;
    return `stopped: ${name} by ${describeAuthor(stoppedBy)} at ${formatInstant(stoppedBy.atUnixMs)}${why}`;
  });
}

function keysLine({ keys, name }: ClusterView): string[] {
  if (keys?.authorityKey === 'missing') return ['keys: the CA key is not on this computer'];
  if (keys?.authorityKey !== 'onlyHere') return [];
  const command = formatSynodCommand(['cluster', 'export-keys', name, '--out', `${name}.keys`]);
  return [`keys: this computer has the only copy of the CA key; export it: ${command}`];
}

/** The settings that await an apply. null: none. */
export function notAppliedOf(cluster: ClusterView): string | null {
  const schedule = cluster.backups.notApplied;
  const settings = pendingSettingsOf(cluster);
  // Without a changed setting, a node may still have missed a change of its duties.
  const wanted = settings.join(', ') || (schedule && `backups ${describeBackupSchedule(schedule)}`);
  return !wanted || cluster.isBehind ? null : wanted;
}

function notAppliedLines(cluster: ClusterView): string[] {
  const wanted = notAppliedOf(cluster);
  const hints = remedyHintsFor({ remedies: [{ kind: 'applyPlan', cluster: cluster.name }] });
  return wanted === null ? [] : [`not yet applied: ${wanted}. ${hints.join()}`];
}

function backupLines({ name, backups }: ClusterView): string[] {
  if (!takesBackups(backups)) {
    const hints = backups.notApplied ? [] : remedyHintsFor({ remedies: [{ kind: 'scheduleBackups', cluster: name }] });
    return [['backups: off.', ...hints].join(' ')];
  }
  const { lastAtUnixMs: last, trouble } = backups;
  const age = last ? `${formatDuration(Math.max(1000, roundDuration(Date.now() - last)))} ago` : 'unknown';
  const line = `backups: ${last === null ? 'none yet' : `last ${trouble ? 'backup taken' : 'successful backup'} ${age}`}; ${describeActiveBackupSchedule(backups)}`;
  if (!trouble) return backups.warning ? [line, `  Warning: ${backups.warning}`] : [line];
  return [
    line,
    `  ${trouble.text} ${trouble.nextStep}`,
    `  To test them: ${formatSynodCommand(['backup', 'test', name])}`,
  ];
}

function lossLines(cluster: ClusterView): string[] {
  const {
    name,
    backups: { loss, isLogSent, problem, trouble },
  } = cluster;
  const line = `data at risk if all hosts are lost: ${describeDataAtRisk(loss, Date.now())}${isLogSent && !trouble && loss.kind === 'since' ? '; log archiving is on' : ''}`;
  if (problem && problem.text !== trouble?.text) return [line, `  ${problem.text} ${problem.nextStep}`];
  if (isTerminal('stdout') && loss.kind === 'everything' && loss.cause === 'noStore')
    return [
      line,
      `  To set a destination: ${formatSynodCommand(['backup', 'configure', name, '--to', 'DESTINATION'])}`,
    ];
  if (!couldArchiveLog(cluster)) return [line];
  return [
    line,
    `  ${ENABLE_ARCHIVING_ADVICE} To turn it on: ${formatSynodCommand(['cluster', 'configure', name, '--record-changes', 'on'])}`,
  ];
}

function alertsLine({ alerts }: ClusterView): string[] {
  if (!alerts?.receivers.length) return [];
  const firing = alerts.firing === null ? 'unknown' : alerts.firing.map(describeFiringAlert).join('; ') || 'nothing';
  return [`alerts: to ${alerts.receivers.map(({ name }) => name).join(', ')}; firing: ${firing}`];
}

/** A standby's headline names its source, unless something is wrong. */
export function pairLines({ pair, health }: ClusterView): string[] {
  return pair === undefined || (pair.role === 'standby' && health.level === 'ok' && !pair.successor)
    ? []
    : [`pair: ${pair.text}`];
}

function verdictLines(cluster: ClusterView): string[] {
  const { name, clusterId, health, wayOut, change } = cluster;
  const { headline, detail, level, points } = health;
  const head = `${name} (${clusterId}): ${headline}`;
  // Unfinished changes and maintenance have lines of their own.
  const isReportedBelow = wayOut?.isOfChange && change?.state !== 'running' && change?.state !== 'unapplied';
  const first = isReportedBelow ? [] : (wayOut?.remedies ?? []);
  const others = change?.state === 'blocking' ? [] : withoutStartOrHealRemedies(health.remedies);
  const below = remedyHintsFor(cluster);
  return [
    ...(level === 'ok' && points.length === 1
      ? [`${head} ${detail}`]
      : [head, ...points.map((point) => `  - ${point}`)]),
    ...lastErrorLines(health).map((line) => `  - ${line}`),
    ...pairLines(cluster),
    ...(wayOut && !isReportedBelow ? [`next: ${wayOut.nextStep.replaceAll('\n', ' ')}`] : []),
    ...remedyHintsFor({ remedies: [...first, ...others] })
      .filter((hint) => !below.includes(hint))
      .map((hint) => `  ${hint}`),
    ...recoverCommandHint(cluster),
    ...cluster.unfinished.map((sentence) => `unfinished: ${sentence}`),
    ...below.map((hint) => `  ${hint}`),
    ...(health.overload
      ? [
          `load: ${health.overload.text} ${health.overload.nextStep}`,
          ...remedyHintsFor({ remedies: [{ kind: 'showClients', cluster: name }] }).map((hint) => `  ${hint}`),
        ]
      : []),
  ];
}

export function describeCluster(cluster: ClusterView, hosts: readonly HostView[]): OutputLines {
  if (cluster.needsUpgrade) return verdictLines(cluster);
  const keys = labelKeysOf(cluster.nodes);
  const rows = cluster.nodes.map((node) => [
    node.name,
    clientEndpointOf(node),
    conditionOf(node),
    node.sample === null ? null : formatBallot(node.sample.promised),
    // Cap at the node's position when the leader was sampled, so that a later sample does not show it ahead of the leader.
    ...[node.sample?.decidedUpTo, node.sample?.appliedUpTo].map((slot) =>
      slot === undefined ? null : Math.min(slot, node.position?.slot ?? slot),
    ),
    node.behindSlots,
    reachedBy(cluster, node.memberSlot),
    ...keys.map((key) => labelOf(node, key) ?? null),
  ]);
  return [
    ...verdictLines(cluster),
    ...stoppedLines(cluster),
    leaderLine(cluster),
    ...placementLines(cluster),
    ...quotaLine(cluster, hosts),
    ...certificatesLine(cluster),
    ...keysLine(cluster),
    ...backupLines(cluster),
    ...lossLines(cluster),
    ...notAppliedLines(cluster),
    ...alertsLine(cluster),
    ...(cluster.cautions ?? []).flatMap((caution) => [
      `caution: ${caution.cause} ${caution.nextStep}`,
      ...remedyHintsFor(caution).map((hint) => `  ${hint}`),
    ]),
    formatGrid(['node', 'clients', 'condition', 'promised', 'decided', 'applied', 'behind', 'probes', ...keys], rows),
  ];
}
