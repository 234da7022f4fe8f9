import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { documentedKindsOf, incidentKindOf } from '../../../../../cluster-node/shared/judgement/documented-kinds.ts';
import {
  type HealthConditionName,
  healthConditionNames,
  healthConditions,
} from '../../../../../cluster-node/shared/judgement/judge.ts';
import { nodeConditions } from '../../../../../cluster-node/shared/judgement/node-conditions.ts';
import type { AlertRule } from '../../../../contract/changes/alerts.ts';

/** Only a console reports these conditions. */
const OF_CONSOLE: ReadonlySet<HealthConditionName> = new Set([
  'silence',
  'slowCommits',
  'bothSidesWritable',
  'rivalSuccessor',
  'nodeStopped',
  'nodeMissing',
  'nodeStarting',
  'nodeUnreported',
]);

export const sendsAlert = (name: HealthConditionName) =>
  documentedKindsOf(name).incident !== undefined && !OF_CONSOLE.has(name);

export function describeCondition(name: HealthConditionName): string {
  const { says } = healthConditions[name];
  return `${name === 'hostBad' ? 'A host' : name in nodeConditions ? 'A node' : 'The cluster'} ${says[0]}`;
}

/** The rows of the table of conditions that send an alert, outages first. */
export function alertRules(): AlertRule[] {
  const rules = healthConditionNames.filter(sendsAlert).map((name): AlertRule => {
    const { kind } = incidentKindOf(name);
    return { kind, severity: isOutage({ kind }) ? 'critical' : 'warning', text: describeCondition(name) };
  });
  return [...new Map(rules.map((rule) => [rule.text, rule])).values()].sort((a, b) =>
    a.severity.localeCompare(b.severity),
  );
}
