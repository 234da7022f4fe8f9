/** What the nodes report of their alerts, and what would keep an alert from arriving. Pure. */

import { formatDuration, formatList, roundDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { AlertReceiver } from '../../../../cluster-node/shared/contract/services/alert-settings.ts';
import { DEFAULT_ALERT_AFTER_MS } from '../../../../cluster-node/shared/contract/services/alerts.ts';
import { healthProblemsOf } from '../../../../cluster-node/shared/judgement/health-problem.ts';
import { type AlertsView, webhookFormatLabels } from '../../../contract/model/alert-view.ts';
import { mailServerText } from '../../../contract/changes/alerts.ts';
import type { HealthCaution } from '../../../contract/model/diagnoses.ts';
import { alertDeliveryAdvice } from '../../../shared/delivery-advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { healthVerdictOf } from './verdict.ts';

/** undefined: nothing was ever set. */
export function alertsOf(status: ClusterStatus): AlertsView | undefined {
  const { cluster, members, hosts, nowUnixMs } = status;
  const settings = cluster.duties?.alerts;
  if (settings === undefined) return undefined;
  const reports = members.flatMap(({ name, sample }) => (sample?.alerts ? { node: name, ...sample.alerts } : []));
  const firing = new Map(reports.flatMap((report) => report.firing.map((alert) => [alert.key, alert] as const)));
  return {
    receivers: settings.receivers.map((receiver) => ({
      name: receiver.name,
      kind: receiver.kind,
      target: targetOf(receiver),
      failures: reports.flatMap(({ node, failures }) =>
        failures.flatMap(({ receiver: name, ...failure }) => (name === receiver.name ? { node, ...failure } : [])),
      ),
    })),
    silences: settings.silences.flatMap(({ untilUnixMs, nodeId }): AlertsView['silences'] => {
      if (untilUnixMs <= nowUnixMs) return [];
      if (nodeId === undefined) return [{ untilUnixMs, host: null, hostId: null }];
      const hostId = members.find((member) => member.nodeId === nodeId)?.hostId;
      return hostId === undefined ? [] : [{ untilUnixMs, hostId, host: hosts.get(hostId)?.name ?? hostId }];
    }),
    firing:
      reports.length === 0
        ? null
        : [...firing.values()].map((alert) =>
            isConfirmed(alert.key, status) ? alert : { ...alert, isUnconfirmed: true },
          ),
    afterMs: settings.afterMs ?? DEFAULT_ALERT_AFTER_MS,
    consoleUrl: settings.consoleUrl ?? null,
  };
}

/** An alert's key begins with its kind. A host's problems are not judged with its cluster, and an outage may change its kind. */
function isConfirmed(key: string, status: ClusterStatus): boolean {
  const verdict = healthVerdictOf(status);
  const kinds = ['host', ...healthProblemsOf(verdict).map(({ kind }) => kind)];
  return verdict.level === 'bad' || kinds.some((kind) => key.startsWith(`${kind}/`));
}

function targetOf(receiver: AlertReceiver): string {
  if (receiver.kind === 'mail') return `${receiver.to.join(', ')} via ${mailServerText(receiver)}`;
  const { origin, format, bearer, header } = receiver;
  const details = [
    format && `as ${webhookFormatLabels[format]}`,
    bearer && 'with a bearer token',
    header && `with ${header}`,
  ];
  return [origin, ...details.filter(Boolean)].join(', ');
}

export function dutyCautions(status: ClusterStatus, alerts: AlertsView | undefined): HealthCaution[] {
  const { cluster, members, nowUnixMs } = status;
  if (cluster.duties === undefined || cluster.lifecycle === 'destroying') return [];
  const { duties } = cluster;
  const failing = (alerts?.receivers ?? []).flatMap(({ name, failures }) =>
    [...Map.groupBy(failures, ({ reason }) => reason)].map(([reason, same]): HealthCaution => {
      const nodes = same.map(({ node }) => node);
      return {
        kind: 'alertsFail',
        nodeIds: members.filter((member) => nodes.includes(member.name)).map(({ nodeId }) => nodeId),
        cause: `Alerts from ${formatList(nodes)} do not reach ${name}: ${reason}.`,
        nextStep: alertDeliveryAdvice(same[0]?.cause),
        remedies: [{ kind: 'testAlerts', cluster: cluster.name }],
      };
    }),
  );
  const silenced = (alerts?.silences ?? []).map(
    ({ host, untilUnixMs }): HealthCaution => ({
      kind: 'alertsSilenced',
      nodeIds: [],
      cause: `Alerts${host === null ? '' : ` about ${host}`} are silenced.`,
      nextStep: `The silence expires in ${formatDuration(roundDuration(Math.max(1000, untilUnixMs - nowUnixMs)))}.`,
    }),
  );
  const behind = members.filter(({ sample }) => sample !== null && sample.dutiesRevision < duties.revision);
  const missing: HealthCaution = {
    kind: 'dutiesMissing',
    nodeIds: behind.map(({ nodeId }) => nodeId),
    cause: `The current alert and backup settings are not in effect on ${formatList(behind.map(({ name }) => name))}.`,
    nextStep: 'Apply the plan.',
    remedies: [{ kind: 'applyPlan', cluster: cluster.name }],
  };
  return [...failing, ...silenced, ...(behind.length > 0 ? [missing] : [])];
}
