/** A cluster's status at a glance: the verdict, one next step, the nodes and the last backup. */
import {
  formatDuration,
  formatPercent,
  pluralize,
  pluralizeWithCommas,
  roundDuration,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import { lastErrorLines } from '../../../cluster-node/shared/contract/common/last-error.ts';
import { describeFiringAlert } from '../../contract/model/alert-view.ts';
import { labelKeysOf, labelOf } from '../../contract/model/labels.ts';
import {
  type ClusterView,
  type FaultView,
  type HostView,
  mayBeActiveFault,
  type NodeView,
} from '../../contract/model/model.ts';
import type { Remedy } from '../../contract/model/remedies.ts';
import { couldArchiveLog, describeDataAtRisk, takesBackups } from '../../contract/model/scheduled-backups.ts';
import { dataDiskUsedRatio, lagSlotsOf } from '../../shared/node-figures.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, labelledLines, type OutputLines } from '../printing/lines.ts';
import type { Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { recoverCommandHint } from '../printing/stopped.ts';
import { formatGrid } from '../printing/table.ts';
import { conditionOf, notAppliedOf, pairLines, quotaLine, stoppedLines } from './status-text.ts';

const QUOTA_SHOWN_FROM_RATIO = 0.5;

/** Something that does not affect the health yet, but needs attention. */
interface Risk {
  readonly text: string;
  readonly nextStep?: string | undefined;
  readonly remedies?: readonly Remedy[] | undefined;
  /** It follows from how the cluster was installed, so an operator may have accepted it. */
  readonly isStanding?: boolean;
}

export function statusReport(cluster: ClusterView, hosts: readonly HostView[]): Report {
  const { name, health } = cluster;
  const isOutage = health.level === 'bad' || health.level === 'unknown';
  const points = pointsOf(cluster, isOutage);
  const margin = health.level === 'ok' ? points.splice(0, 1) : [];
  const risks = isOutage ? [] : risksOf(cluster);
  const step = nextStepLines(cluster);
  // If the health needs no step, the first risk gets it. The advice for the other risks counts as suggestions.
  const first = step.length === 0 ? risks.find(({ isStanding }) => !isStanding) : undefined;
  const others = risks.filter((risk) => risk !== first);
  const advice = new Set(others.flatMap(({ nextStep }) => (nextStep === first?.nextStep ? [] : (nextStep ?? []))));
  const suggestions = countStandingSuggestions(cluster) + advice.size;
  const more = `${pluralize(suggestions, 'suggestion')}: ${formatSynodCommand(['status', name, '--verbose'])}`;
  const footer = isOutage ? [] : [...backupLine(cluster), ...(suggestions === 0 ? [] : [more])];
  return {
    outcome: [`${name}: ${health.headline}`, ...margin].join(' '),
    next: first ? riskWithStep(first) : step,
    details: [
      [...points, ...lastErrorLines(health)].map((point) => `- ${point}`),
      pairLines(cluster),
      stoppedLines(cluster),
      quotaLine(cluster, hosts, QUOTA_SHOWN_FROM_RATIO),
      cluster.faults.filter(mayBeActiveFault).map(faultLine),
      others.map(({ text }) => `warning: ${text}`),
      cluster.needsUpgrade ? [] : ['', nodeTable(cluster, hosts)],
      footer.length === 0 ? [] : ['', footer],
    ],
  };
}

/** During an outage, backups and certificates that are still valid can wait. */
function pointsOf({ health: { points, pointKinds } }: ClusterView, isOutage: boolean): string[] {
  return points.filter((_, at) => !(isOutage && ['backup', 'certificatesExpiring'].includes(pointKinds[at] ?? '')));
}

const faultLine = ({ title, healsAtUnixMs }: FaultView) => `fault: ${title}, until ${formatZonedTime(healsAtUnixMs)}`;

function nextStepLines(cluster: ClusterView): string[] {
  const { wayOut, health } = cluster;
  if (wayOut === undefined) return [...remedyHintsFor(health), ...recoverCommandHint(cluster)];
  const commands = [...remedyHintsFor(wayOut), ...recoverCommandHint(cluster)];
  return [...labelledLines('next: ', wayOut.nextStep), ...indented(commands)];
}

function riskWithStep({ text, nextStep, remedies }: Risk): string[] {
  return [`warning: ${[text, nextStep].filter(Boolean).join(' ')}`, ...indented(remedyHintsFor({ remedies }))];
}

/** Leaves out what the health or its next step already says. */
function risksOf(cluster: ClusterView): Risk[] {
  const { name, health, wayOut, backups, cautions = [], unfinished, remedies, leaderSite, alerts } = cluster;
  const notApplied = notAppliedOf(cluster);
  // The health reports the backups' trouble, which includes a lasting problem. Without one, it reports a fork of the archive.
  const { loss, trouble } = backups;
  const isForkReported = !trouble && health.pointKinds.includes('backup');
  const isUnrestorable = loss.kind === 'unknown' && loss.cause !== undefined && loss.cause !== 'notVerifiedYet';
  const all: (Risk | false | null | undefined)[] = [
    ...unfinished.map((text, at) => !(wayOut?.isOfChange && at === cluster.change?.unfinishedAt) && { text, remedies }),
    trouble?.condition !== 'backupFailed' && backups.problem,
    backups.warning !== undefined && !isForkReported && { text: backups.warning },
    isUnrestorable && { text: `Data at risk if all hosts are lost: ${describeDataAtRisk(loss, Date.now())}.` },
    health.overload && { ...health.overload, remedies: [{ kind: 'showClients', cluster: name }] },
    ...cautions
      // The next step ends a maintenance, and the settings that are not applied are named below.
      .filter(({ kind }) => !(kind === 'maintenance' && cluster.change?.state === 'maintenance' && wayOut?.isOfChange))
      .filter(({ kind }) => !(kind === 'dutiesMissing' && notApplied !== null))
      .map((caution) => ({ ...caution, text: caution.cause, isStanding: caution.kind === 'downAfterReboot' })),
    notApplied !== null && {
      text: `Not yet applied: ${notApplied}.`,
      remedies: [{ kind: 'applyPlan', cluster: name }],
    },
    leaderSite?.isThere === false && leaderSite,
    health.level === 'ok' &&
      Boolean(alerts?.firing?.length) && { text: `Firing: ${alerts?.firing?.map(describeFiringAlert).join('; ')}.` },
  ];
  return all.flatMap((risk) => risk || []);
}

/** Each of these has a line in the full form. */
function countStandingSuggestions(cluster: ClusterView): number {
  const { keys, backups, survival = [] } = cluster;
  return [
    keys !== undefined && keys.authorityKey !== 'copied',
    !takesBackups(backups) || backups.loss.kind === 'everything',
    couldArchiveLog(cluster),
    ...survival.map(({ stopsWrites }) => stopsWrites.length > 0),
  ].filter(Boolean).length;
}

function backupLine({ backups }: ClusterView): string[] {
  if (!takesBackups(backups)) return ['Scheduled backups are off.'];
  const { lastAtUnixMs: last, inEffect, loss } = backups;
  if (last === null) return ['No scheduled backup has been taken yet.'];
  if (last === undefined) return ['The time of the last backup is unknown.'];
  const age = formatDuration(Math.max(1000, roundDuration(Date.now() - last)));
  const isOnlyOnHosts = loss.kind === 'everything' || inEffect.every(({ handling }) => handling?.location === null);
  const location = inEffect.find(({ handling }) => handling?.location)?.handling?.location;
  return [
    `Last backup ${age} ago${isOnlyOnHosts ? ', on the hosts only' : location ? `, destination ${location}` : ''}.`,
  ];
}

function nodeTable({ nodes }: ClusterView, hosts: readonly HostView[]): OutputLines {
  const keys = labelKeysOf(nodes);
  const rows = nodes.map((node) => {
    const host = hosts.find(({ hostId }) => hostId === node.hostId);
    const used = dataDiskUsedRatio(host?.sample ?? null);
    return [
      node.name,
      host?.name ?? node.address,
      conditionOf(node),
      describeLag(node),
      used === null ? null : formatPercent(used),
      node.sample?.version ?? null,
      ...keys.map((key) => labelOf(node, key) ?? null),
    ];
  });
  return formatGrid(['node', 'host', 'role', 'lag', 'disk', 'version', ...keys], rows);
}

function describeLag(node: NodeView): string | null {
  const slots = lagSlotsOf(node);
  if (slots === null) return null;
  return slots === 0 ? 'in sync' : `${pluralizeWithCommas(slots, 'slot')} behind`;
}
