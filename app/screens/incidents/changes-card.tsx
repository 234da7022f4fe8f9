/** The signals that moved most, each with the chart that the explanation carries. */
import type { Change } from '../../../electron/contract/causes.ts';
import { movementOf, NO_CHANGE } from '../../../electron/contract/post-mortem.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { Card } from '../../ui/card.tsx';
import { formatClock } from '../../words/format.ts';

export function ChangesCard({ changes }: { changes: readonly Change[] }) {
  const hasOthers = changes.some(({ others }) => others !== null);
  return (
    <Card
      title="What changed"
      aside={`evidence, not causes${hasOthers ? '; dashed: the other nodes' : ''}`}
      testId="changes"
    >
      {changes.length === 0 && <p className="text-dim">{NO_CHANGE}</p>}
      <ol className="grid grid-cols-4 gap-x-5">
        {changes.map((change) => (
          <li key={change.signal} className="row-span-4 grid min-w-0 grid-rows-subgrid [overflow-wrap:anywhere]">
            <b className="font-medium">
              {change.label} on {change.node}
            </b>
            <p className="mb-1 text-xs text-dim">{movementOf(change)}</p>
            <Sparkline label={change.label} values={change.chart.values} comparison={change.chart.others} />
            <p className="flex justify-between text-2xs text-faint tabular-nums">
              <span>{formatClock(change.chart.fromUnixMs)}</span>
              <span>{formatClock(change.chart.toUnixMs)}</span>
            </p>
          </li>
        ))}
      </ol>
    </Card>
  );
}
