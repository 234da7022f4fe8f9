/** What the nodes report of a cluster's scheduled backups, and what happens to the backups. Pure. */

import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import {
  type BackupReport,
  backupProblemIn,
  summarizeBackupSettings,
  formatBackupDestination,
  parseBackupName,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import {
  bestVerifiedBackupRead,
  MOUNT_SHARE_ADVICE,
  describeLocalDiskRisk,
} from '../../../../cluster-node/shared/contract/services/verification.ts';
import type { HealthCaution } from '../../../contract/model/diagnoses.ts';
import type { BackupsView, DataAtRisk, BackupSchedule } from '../../../contract/model/scheduled-backups.ts';
import { type ClusterStatus, hostNameOf, leaderMember } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';
import type { DesiredCluster } from './observed-cluster.ts';

const NOTHING_SENT = { kind: 'everything', cause: 'nothingSent' } as const;

export function backupsViewOf(status: ClusterStatus): BackupsView {
  const hosts = membersWithOwnDisk(status).map((member) => hostNameOf(status, member));
  const [problem] = verificationsOf(status).flatMap(({ problem: one }) => (one && one.kind !== 'ownDisk' ? one : []));
  return {
    settings: status.cluster.duties?.backups ?? {},
    ...lastBackupOf(status),
    ...schedulesOf(status),
    loss: hosts.length > 0 ? { kind: 'everything', cause: 'ownDisk', hosts } : lossOf(status),
    ...(status.members.some(({ sample }) => sample?.backups?.log) && { isLogSent: true }),
    ...(problem && { problem: { text: problem.text, nextStep: problem.nextStep } }),
    ...(hosts.length > 0 && { ownDiskOfHost: hosts[0] }),
  };
}

function lastBackupOf({ members }: ClusterStatus): Pick<BackupsView, 'lastAtUnixMs' | 'trouble' | 'warning'> {
  const reports = members.flatMap(({ sample }) => sample?.backups ?? []);
  if (reports.length === 0) return {};
  const lastAtUnixMs = Math.max(...reports.map((report) => report.lastAtUnixMs ?? 0)) || null;
  const trouble = backupProblemIn(reports);
  // Unreachable nodes may hold the only copies of a backup.
  if (lastAtUnixMs === null && members.some(({ sample }) => !sample)) return { trouble };
  const [pruned] = reports.flatMap(({ pruning }) => pruning ?? []).sort((a, b) => b.atUnixMs - a.atUnixMs);
  const [fork] = reports.flatMap(({ verification }) => verification?.forkNotice ?? []);
  const warning = [fork?.text, fork?.nextStep, pruned?.warning].filter(Boolean).join(' ');
  return { lastAtUnixMs, trouble, ...(warning && { warning }) };
}

/** Skips nodes with outdated duties, which may report on another destination or other keys. */
function verificationsOf({ cluster, members }: ClusterStatus) {
  return members
    .filter(({ sample }) => (sample?.dutiesRevision ?? 0) >= (cluster.duties?.revision ?? 0))
    .flatMap(({ sample }) => sample?.backups?.verification ?? []);
}

function lossSince(status: ClusterStatus, sinceUnixMs: number, archived: number) {
  // Another node may be behind.
  const now = leaderMember(status)?.sample?.revision;
  const revisions = now === undefined ? null : Math.max(0, now - archived);
  return { kind: 'since', sinceUnixMs, revisions } as const;
}

function lossOf(status: ClusterStatus): DataAtRisk {
  const { cluster, members } = status;
  const store = cluster.duties?.backups?.store;
  if (store === undefined) return { kind: 'everything', cause: 'noStore' };
  const reports = members
    .flatMap(({ sample }) => sample?.backups ?? [])
    .filter(({ handling }) => handling.location === formatBackupDestination(store));
  if (reports.length === 0) return isNothingSent(status, []) ? NOTHING_SENT : { kind: 'unknown' };
  const verifications = verificationsOf(status);
  const reading = bestVerifiedBackupRead(verifications);
  if (reading !== null && (reading.isSecondHost || members.length === 1)) {
    const { chain, by, atUnixMs, isSecondHost } = reading;
    // The nodes read each file only once. Damage that a rehearsal finds later counts until a new backup begins a new chain.
    const damagedAt = status.backupDamageFoundAtUnixMs;
    if (damagedAt !== undefined && damagedAt > (parseBackupName(chain.backup)?.createdAtUnixMs ?? 0))
      return { kind: 'unknown', cause: 'rehearsalFailed' };
    const loss = lossSince(status, chain.end.untilUnixMs, chain.end.revision);
    return isSecondHost ? { ...loss, verified: { by, atUnixMs } } : { ...loss, unverified: 'singleNode' };
  }
  if (verifications.some(({ problem }) => problem !== null)) return { kind: 'unknown', cause: 'verificationFailed' };
  return isNothingSent(status, reports) ? NOTHING_SENT : { kind: 'unknown', cause: 'notVerifiedYet' };
}

function isNothingSent(status: ClusterStatus, reports: readonly BackupReport[]): boolean {
  const [{ restorable } = {}] = reports.flatMap(({ log }) => log ?? []).sort((a, b) => b.version - a.version);
  if (restorable !== undefined) return restorable === null;
  return reports.every(({ sent }) => sent === undefined) && lastBackupOf(status).lastAtUnixMs === null;
}

function schedulesOf({ cluster, members }: ClusterStatus): Pick<BackupsView, 'inEffect' | 'notApplied'> {
  const scheduleBy = ({ settings }: Pick<DesiredCluster, 'settings'>): BackupSchedule =>
    settings?.backupEveryMs === undefined
      ? { everyMs: null }
      : { everyMs: settings.backupEveryMs, handling: summarizeBackupSettings(cluster.duties?.backups) };
  const [wanted, applied] = [scheduleBy(cluster), scheduleBy(cluster.lastApplied ?? cluster)];
  const scheduleIn = ({ backups }: NodeSample): BackupSchedule =>
    backups === undefined ? { everyMs: null } : { everyMs: backups.everyMs, handling: backups.handling };
  const keyOf = ({ everyMs, handling }: BackupSchedule) => JSON.stringify({ everyMs, handling });
  const reported = members.flatMap(({ name, sample }) => (sample ? { name, schedule: scheduleIn(sample) } : []));
  const groups = [...Map.groupBy(reported, ({ schedule }) => keyOf(schedule)).values()].flatMap((same) =>
    same[0] ? { ...same[0].schedule, nodes: same.map(({ name }) => name) } : [],
  );
  const inEffect = groups.length > 0 ? groups : [{ ...applied, nodes: [] }];
  return { inEffect, ...(inEffect.some((one) => keyOf(one) !== keyOf(wanted)) && { notApplied: wanted }) };
}

/** The sender of the newest backup, and the nodes that have checked the destination. */
function membersWithOwnDisk(status: ClusterStatus): MemberStatus[] {
  const { cluster, members } = status;
  if (cluster.duties?.backups?.store?.kind !== 'folder') return [];
  const { lastAtUnixMs } = lastBackupOf(status);
  const reports = members
    .flatMap(({ sample }) => sample?.backups ?? [])
    .filter((one) => one.lastAtUnixMs === lastAtUnixMs);
  const findings = [...reports, ...verificationsOf(status)];
  return members.filter(
    (member) =>
      findings.some(({ ownDiskOf }) => ownDiskOf === member.memberSlot) ||
      verificationsOf({ ...status, members: [member] }).some(({ problem }) => problem?.kind === 'ownDisk'),
  );
}

export function backupCautions(status: ClusterStatus): HealthCaution[] {
  const { cluster } = status;
  const store = cluster.duties?.backups?.store;
  if (store?.kind !== 'folder' || cluster.lifecycle === 'destroying') return [];
  const nodeIds = membersWithOwnDisk(status).map(({ nodeId }) => nodeId);
  // A lasting problem is part of the cluster's health, and is reported there.
  const isLasting = verificationsOf(status).some(({ problem }) => problem?.kind === 'ownDisk' && problem.isLasting);
  if (nodeIds.length === 0 || isLasting) return [];
  return [{ kind: 'backupFolder', nodeIds, cause: describeLocalDiskRisk(store.path), nextStep: MOUNT_SHARE_ADVICE }];
}
