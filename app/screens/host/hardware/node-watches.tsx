/** What the host's nodes read by themselves, and so can report while no console runs. */
import { describeWatch, type HostHealth } from '../../../../electron/contract/host-health.ts';
import { Card } from '../../../ui/card.tsx';
import { FindingIcon } from '../../../ui/condition.tsx';

export function NodeWatches({ details: { watches } }: { details: HostHealth }) {
  if (!watches?.length) return null;
  return (
    <Card title="While no console runs">
      <ul className="grid gap-2.5" data-testid="node-watches">
        {watches.map((watch) => (
          <li key={watch.nodeId} className="grid gap-1.5">
            <p>{describeWatch(watch)}</p>
            {watch.report?.findings.map(({ level, subject, text }) => (
              <p key={subject} className="flex gap-2">
                <FindingIcon level={level} className="mt-0.5" />
                <span className="min-w-0 text-dim">
                  {subject}: {text}
                </span>
              </p>
            ))}
          </li>
        ))}
      </ul>
    </Card>
  );
}
