/** How a node is shown. Only a node that the engine has diagnosed gets a warning colour. */
import type { Diagnosis } from '../../electron/contract/model/diagnoses.ts';
import type { ClusterView, NodeView } from '../../electron/contract/model/model.ts';
import { useEngineConnected } from '../state/connection.ts';

export interface NodeDisplayState {
  readonly condition: NodeView['condition'];
  /** The most serious first. */
  readonly diagnoses: readonly Diagnosis[];
  /** null: nothing is known to be wrong with the node. */
  readonly trouble: { readonly word: string; readonly level: Diagnosis['level'] } | null;
  /** The node is healthy, but too few of its peers are. */
  readonly isWaiting: boolean;
}

/** Labels by kind of diagnosis. For other kinds, the node's condition is shown. */
const words: Readonly<Partial<Record<Diagnosis['kind'], string>>> = {
  certificatesExpired: 'certificate expired',
  frozen: 'frozen',
  failed: 'failed',
  notReporting: 'not reporting',
  diskFull: 'disk full',
  diskHangs: 'disk hangs',
  cutOff: 'cut off',
  quotaReached: 'quota reached',
  alarmActivated: 'alarm',
  portBlocked: 'client port blocked',
  alarm: 'alarm',
  starved: 'stalling',
  diskSlow: 'slow disk',
  settingsDiffer: 'other settings',
};

/** `isCurrent` false: the engine does not answer, so its diagnoses are old. */
export function nodeDisplayStateOf(
  node: NodeView,
  cluster: Pick<ClusterView, 'diagnoses'>,
  isCurrent: boolean,
): NodeDisplayState {
  const condition = isCurrent ? node.condition : 'unknown';
  const diagnoses = isCurrent ? cluster.diagnoses.filter(({ nodeIds }) => nodeIds.includes(node.nodeId)) : [];
  const [worst] = diagnoses;
  return {
    condition,
    diagnoses,
    trouble: worst === undefined ? null : { word: words[worst.kind] ?? condition, level: worst.level },
    isWaiting: worst === undefined && condition === 'minority' && cluster.diagnoses.length > 0,
  };
}

/** The background of a node's row. */
export function nodeRowBackground({ trouble }: NodeDisplayState): string | false {
  return trouble !== null && (trouble.level === 'bad' ? 'bg-badwash' : 'bg-warnwash');
}

export function useNodeDisplayState(node: NodeView, cluster: ClusterView): NodeDisplayState {
  return nodeDisplayStateOf(node, cluster, useEngineConnected());
}
