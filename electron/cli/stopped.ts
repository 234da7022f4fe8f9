/** If writes have stopped, the commands that undo what an operator did: stopped nodes and injected faults. */
import type { ClusterView } from '../contract/model.ts';
import { commandLine } from './again.ts';

/** One line for each command, with a lead in lower case. */
export function waysOut({ name, nodes, faults, health }: ClusterView, typed?: readonly string[]): string[] {
  if (health.level !== 'bad') return [];
  const starts = nodes
    .filter(({ condition, standing }) => condition === 'stopped' && standing === 'voter')
    .map((node) => `start the stopped node: ${commandLine(['node', 'start', node.name, '--cluster', name], typed)}`);
  if (!faults.some(({ state }) => state === 'active' || state === 'unknown')) return starts;
  return [...starts, `heal the injected faults: ${commandLine(['fault', 'heal', '--cluster', name], typed)}`];
}
