/** A successor that is itself replaced no longer watches its former source, and nobody takes that over. Pure. */
import { isFrozenByStandby, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { formerSourceOf, sourceOf } from '../../state/store/pure/pairs.ts';
import type { Cell } from './situation.ts';

/** For the promotion of a standby whose source is a successor. */
export const endsWatchOfSource: Cell = ({ status: { cluster }, statusOf }) => {
  const source = sourceOf(cluster);
  const former = source?.clusterId && formerSourceOf({ clusterId: source.clusterId, pairs: cluster.pairs });
  if (!source || !former || former.clusterId === cluster.clusterId) return {};
  const [ofSource, ofFormer] = [statusOf(source), statusOf(former)];
  const report = ofSource && standbyReportOf(ofSource);
  if (report?.isSourceFrozen || report?.formerSource?.isWiped || (ofFormer && isFrozenByStandby(ofFormer))) return {};
  const text = `${source.name} ${report ? 'has not' : 'may not have'} frozen its former source ${former.name}, and stops trying after this promotion. If ${former.name} returns, it accepts writes that ${cluster.name} lacks.`;
  // Only the source can tell whether etcd is frozen, and a promotion does not wait for its report.
  if (report === undefined && former.clusterId === undefined) return { warnings: [text] };
  const instead = `Wait until ${former.name} is frozen, or detach ${source.name} if it is gone for good.`;
  return { warnings: [{ kind: 'loss', text }, advice(instead, { kind: 'detachSource', cluster: source.name })] };
};
