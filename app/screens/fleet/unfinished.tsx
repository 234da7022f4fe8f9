import type { ClusterView } from '../../../electron/contract/model.ts';
import { hintsFor } from '../../ui/hints.tsx';

/** The changes of a cluster that did not finish, and where to continue them. */
export function Unfinished({ cluster }: { cluster: Pick<ClusterView, 'unfinished' | 'remedies'> }) {
  return (
    <>
      {cluster.unfinished.map((sentence) => (
        <p key={sentence} className="mt-1 text-warn">
          {sentence}
        </p>
      ))}
      <p className="text-dim empty:hidden">{hintsFor(cluster.remedies)}</p>
    </>
  );
}
