/** What to do if a cluster has lost its quorum forever. Pure. */
import type { Picture } from './picture.ts';

/** Advice to create a new cluster from the most advanced node that answers. null: no node answers, or a quorum does. */
export function wayAnew({ members, quorumSize, situation }: Picture): string | null {
  const answering = members.filter(({ sample }) => sample !== null);
  const decided = ({ sample }: Picture['members'][number]) => sample?.decidedUpTo ?? 0;
  const [furthest] = answering.toSorted((one, other) => decided(other) - decided(one));
  if (furthest === undefined || answering.length >= quorumSize) return null;
  const { name } = situation.cluster;
  const save = `synod cluster backup ${name} --to FILE --as-known-by ${furthest.name}`;
  return `If the other nodes are gone for good, make a new cluster with what ${furthest.name} knows. At a terminal, run ${save}; synod cluster restore FILE --name NEW --hosts HOSTS; synod cluster destroy ${name}`;
}
