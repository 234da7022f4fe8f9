/** The commands that the engine recommends when writes have stopped. */
import type { ClusterView } from '../../contract/model/model.ts';
import { formatSynodCommand } from './rerun-command.ts';
import { remedyHintsFor } from './hints.ts';

type Stopped = Pick<ClusterView, 'name' | 'health' | 'wayOut' | 'hasLostMajority'>;

/** One line for each command. */
export function recoveryHints(cluster: Stopped, typed?: readonly string[]): string[] {
  const { health, wayOut = health } = cluster;
  return [...(health.level === 'bad' ? remedyHintsFor(wayOut, typed) : []), ...recoverCommandHint(cluster, typed)];
}

export function recoverCommandHint({ name, hasLostMajority }: Stopped, typed?: readonly string[]): string[] {
  return hasLostMajority
    ? [`if the other nodes are permanently lost: ${formatSynodCommand(['cluster', 'recover', name], typed)}`]
    : [];
}
