/** What helps where a node does not start because it must not go on with the data that it has. */
import { nodeExitCodes } from '../../../cluster-node/contract/exit-codes.ts';
import { logOf } from './wording.ts';

/** As the node's agent says it in the reason of a service. */
const SAID = `code ${nodeExitCodes.dataRefused} (`;

export interface Refusing {
  readonly cluster: string;
  readonly node: string;
  readonly host: string;
}

export function refusesData(reason: string | null): boolean {
  return reason?.includes(SAID) ?? false;
}

export function wayOut({ cluster, node, host }: Refusing): string {
  return `The end of ${logOf({ cluster, node })} says what is wrong with its data. Where that cannot be put right, replace the node, on its own host if that is sound: synod cluster replace-node ${cluster} ${node} ${host}`;
}
