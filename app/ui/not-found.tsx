import { formatRoute } from '../route/route.ts';
import { Link } from './link.tsx';

const endings = { Cluster: 'destroyed', Host: 'removed' };

/** Shown when the URL names something that is not in the fleet. */
export function NotFound({ kind, id }: { kind: keyof typeof endings; id: string }) {
  return (
    <div className="p-10 text-center">
      <h1 className="text-lg font-semibold">{kind} not found</h1>
      <p className="mt-1 text-dim">
        <span className="font-mono text-xs">{id}</span> is not in this fleet. It was {endings[kind]}, or it belongs to
        another console.
      </p>
      <Link className="mt-3 inline-block" href={formatRoute({ screen: 'fleet' })}>
        Go to the fleet
      </Link>
    </div>
  );
}
