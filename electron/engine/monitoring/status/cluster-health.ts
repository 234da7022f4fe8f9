/** The judge's verdict as a cluster's health: its level, a headline, and a list of what else there is to know. */
import {
  activeClientLimitsIn,
  standbysWithoutReceiversIn,
} from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { withLastErrors } from '../../../../cluster-node/shared/contract/common/last-error.ts';
import { documentedKindsOf } from '../../../../cluster-node/shared/judgement/documented-kinds.ts';
import { healthHeadlineOf, mainCauseOf, conditionPhrase } from '../../../../cluster-node/shared/judgement/headline.ts';
import {
  healthConditions,
  type HealthFinding,
  type HealthConditionName,
  isCausedByChange,
} from '../../../../cluster-node/shared/judgement/judge.ts';
import { healthProblemsOf } from '../../../../cluster-node/shared/judgement/health-problem.ts';
import { describeStandby } from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import { lastErrorsOf } from '../../../../cluster-node/shared/judgement/condition.ts';
import type { ClusterView } from '../../../contract/model/model.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { clientsViewOf, remediesForClients } from './clients-view.ts';
import { type ClusterStatus, hostNameOf } from './cluster-status.ts';
import { freezeRemediesOf } from './freeze-remedies.ts';
import { adviceForFinding } from './next-steps.ts';
import { describeAlarms, describeQuorum } from './node-words.ts';
import { healthVerdictOf } from './verdict.ts';
import { replacementOf } from './pair-status.ts';

export function healthOf(status: ClusterStatus): ClusterView['health'] {
  const verdict = healthVerdictOf(status);
  const { level, findings, situation } = verdict;
  const clients = situation.quorum.hasQuorum === false ? null : clientsViewOf(status);
  // The alarms say why puts are refused.
  const reasons = clients?.reasons.filter((_, at) => clients.findings[at]?.kind !== 'putsRefused') ?? [];
  const all = [
    ...[...reasons, ...describeQuorum(status), ...describeAlarms(status)].map((text) => ({ kind: 'service', text })),
    ...describeOthers(findings, situation.quorum.working),
    ...(level === 'ok' ? [] : describeHeldCauses(status, findings)),
  ];
  const points = all.map(({ text }) => text);
  const remedies: Remedy[] = clients ? remediesForClients(clients, status) : [];
  // A console that is behind judges nodes that the cluster may no longer have.
  if (clients === null && level === 'bad' && !status.behind)
    remedies.push({ kind: 'readRunbook', runbook: 'no-quorum' });
  const has = (...names: HealthConditionName[]) => findings.some(({ condition }) => names.includes(condition));
  if (has('certificatesExpired', 'certificatesExpiring'))
    remedies.unshift({ kind: 'rotateCertificates', cluster: status.cluster.name });
  for (const { client } of activeClientLimitsIn(status.members.map(({ sample }) => sample?.serving)))
    remedies.push({ kind: 'unlimitClient', cluster: status.cluster.name, client });
  if (has('standbyOutdated')) remedies.push({ kind: 'applyPlan', cluster: status.cluster.name });
  for (const cluster of standbysWithoutReceiversIn(status.members.map(({ sample }) => sample?.serving)))
    remedies.push({ kind: 'applyPlan', cluster });
  remedies.push(...findings.flatMap(({ condition }) => freezeRemediesOf(condition, status)));
  const successor = replacementOf(status.cluster)?.name;
  if (has('standbyStopped', 'standbyBehind') || successor)
    remedies.push({ kind: 'createStandby', cluster: status.cluster.name, ...(successor && { source: successor }) });
  else if (has('replacedByStandby'))
    remedies.push({ kind: 'createStandby', cluster: status.cluster.name, source: 'SUCCESSOR' });
  if (has('standbyStopped', 'standbyBehind') && !successor)
    remedies.push({ kind: 'promoteStandby', cluster: status.cluster.name });
  const isFilling = findings.some(({ condition }) => documentedKindsOf(condition).incident?.[0] === 'growth');
  const holders = findings.filter(({ condition }) => condition === 'clientHoldsMuch');
  const busy = overloadIn(findings, status);
  const [ifServed, ...more] = describeStandby(situation) ?? ['Ready for writes'];
  return {
    level,
    ...(level === 'ok' && (busy.overload || isFilling) && { shownLevel: 'warn' }),
    headline:
      status.behind && status.hasNoRecord
        ? 'Its hosts no longer have this cluster; this console is behind.'
        : [healthHeadlineOf(verdict, ifServed), ...(level === 'ok' ? more : [])].join(' '),
    detail: points.join(' '),
    points,
    pointKinds: all.map(({ kind }) => kind),
    ...withLastErrors(lastErrorsOf(findings.filter((one) => !isCausedByChange(one, situation)))),
    ...remediesOf([{ remedies }, ...holders.map((one) => adviceForFinding(one, [], status))]),
    ...busy,
  };
}

/** The keys of the headline's effect, its cause and any lost fault tolerance. If there are none, the keys of all findings. */
export function symptomKeysOf(status: ClusterStatus): string[] {
  const verdict = healthVerdictOf(status);
  const { findings, level } = verdict;
  const effects = findings.filter(
    (one) => one.health === level && (one.headline ?? healthConditions[one.condition].headline),
  );
  const named = effects.concat(
    mainCauseOf(verdict) ?? [],
    findings.filter(({ condition }) => condition === 'noMargin'),
  );
  return healthProblemsOf({ ...verdict, findings: named.length > 0 ? named : findings }).map(({ key }) => key);
}

function overloadIn(
  findings: readonly HealthFinding[],
  status: ClusterStatus,
): Pick<ClusterView['health'], 'overload'> {
  const nodeIds = new Set(findings.map(({ condition, node }) => condition === 'hostBusy' && node?.nodeId));
  const members = status.members.filter(({ nodeId }) => nodeIds.has(nodeId));
  const hostIds = [...new Set(members.map(({ hostId }) => hostId))];
  if (hostIds.length === 0) return {};
  const names = formatList(hostIds.map((hostId) => hostNameOf(status, { hostId })));
  const text = `${hostIds.length > 2 ? `${hostIds.length} hosts` : names} ${hostIds.length === 1 ? 'is' : 'are'} short of CPU.`;
  return {
    overload: { text, nextStep: adviceText(adviceForFinding({ condition: 'hostBusy' }, members, status)), hostIds },
  };
}

/** The causes of the open incidents, unless the present findings name them too. */
function describeHeldCauses({ trends }: ClusterStatus, findings: readonly HealthFinding[]) {
  return (trends?.causes ?? [])
    .filter(({ name }) => !findings.some(({ diagnosis }) => diagnosis?.name === name))
    .map(({ incidentId, text }) => ({
      kind: 'incident',
      text: `Incident ${incidentId} began with this cause: ${text}.`,
    }));
}

/** Describes the findings that the sentences about clients, quorum and alarms do not cover. */
function describeOthers(findings: readonly HealthFinding[], working: readonly number[]) {
  const others = findings.filter(
    ({ node, alarm, ofClients, condition }) =>
      !alarm && !ofClients && !healthConditions[condition].isSummary && (!node || working.includes(node.memberSlot)),
  );
  return [...Map.groupBy(others, ({ condition, part, text }) => `${condition} ${part} ${text[0]}`).values()].map(
    (same) => {
      const [first] = same as [HealthFinding];
      const names = same.flatMap(({ node }) => node?.name ?? []);
      const part = first.part ? `: ${first.part}` : '';
      const { diagnosis, incident } = documentedKindsOf(first.condition);
      const subject = names.length === 0 ? '' : `${formatList(names)} ${conditionPhrase(first, names.length)}${part}. `;
      return { kind: diagnosis?.[0] ?? incident?.[0] ?? first.condition, text: subject + first.text[0] };
    },
  );
}
