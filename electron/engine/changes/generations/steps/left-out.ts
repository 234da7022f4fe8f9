/** Describes the remaining work for the hosts that were skipped when a generation started. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { type Advice, advice, remediesOf, adviceText } from '../../../state/failures/pure/advice.ts';
import { describeSkippedNodes } from '../../install/cluster/wiped.ts';
import type { Rollout } from '../../install/cluster/rollout.ts';

/** Each sentence begins with a space. Also recommends the remedies. */
export function describeSkippedRolloutHosts(rollout: Rollout): string {
  const remedies = [...adviceForAway(rollout), ...describeSkippedNodes(rollout, 'replace')];
  if (remedies.length > 0) rollout.run.recommend(remediesOf(remedies).remedies ?? []);
  return remedies.map((remedy) => ` ${adviceText(remedy)}`).join('');
}

function adviceForAway({ deps, away, cluster }: Rollout): Advice[] {
  if (away.length === 0 || isServing(deps.nodes.status(cluster.clusterId)) === false) return [];
  const hosts = formatList(away.map(({ desired }) => desired.host.name));
  const text = `${hosts} did not respond. The other nodes reject nodes that have the old data: apply the plan when ${away.length === 1 ? 'the host is' : 'the hosts are'} back.`;
  return [advice(text, { kind: 'applyPlan', cluster: cluster.name })];
}
