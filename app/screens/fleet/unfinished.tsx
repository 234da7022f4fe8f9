import type { ClusterView } from '../../../electron/contract/model.ts';
import { hintsFor } from '../../words/next-step.ts';

/** The changes of a cluster that did not finish, and where to continue them. */
export function Unfinished({ cluster }: { cluster: Pick<ClusterView, 'unfinished' | 'remedies'> }) {
  return (
    <>
      {cluster.unfinished.map((sentence) => (
        <p key={sentence} className="mt-1 text-warn">
          {sentence}
        </p>
      ))}
      {hintsFor(cluster.remedies).map((hint) => (
        <p key={hint} className="mt-1 text-dim">
          {hint}
        </p>
      ))}
    </>
  );
}
