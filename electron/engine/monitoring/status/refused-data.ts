/** Advice for a node that refuses to start because its data is damaged or is not its own. */
import { type Advice, advice } from '../../state/failures/pure/advice.ts';

export interface RefusedDataNames {
  readonly cluster: string;
  readonly node: string;
  readonly host: string;
}

export function refusedDataAdvice({ cluster, node, host }: RefusedDataNames): Advice {
  return advice(
    `Check the end of the log of ${node} to see what is wrong with its data. If the data cannot be repaired, replace the node. The new node can use the same host if the host is healthy.`,
    { kind: 'showLog', cluster, node },
    { kind: 'replaceNode', cluster, node, host },
  );
}
