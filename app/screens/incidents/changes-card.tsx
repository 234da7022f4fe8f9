/** The signals that moved most, each with the chart that the explanation carries. */
import type { Change } from '../../../electron/contract/causes.ts';
import { movementOf, NO_CHANGE } from '../../../electron/shared/post-mortem.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { Card } from '../../ui/card.tsx';
import { formatMoment } from '../../words/format.ts';

export function ChangesCard({ changes }: { changes: readonly Change[] }) {
  return (
    <Card
      title="What changed"
      help="The signals that moved most. They are evidence, not causes. Dashed lines show the other nodes."
      testId="changes"
    >
      {changes.length === 0 && <p className="text-dim">{NO_CHANGE}</p>}
      <ol className="grid auto-cols-fr grid-flow-col grid-rows-[repeat(3,auto)] gap-x-5">
        {changes.map((change) => (
          <li
            key={change.signal}
            title={`${formatMoment(change.chart.fromUnixMs)} to ${formatMoment(change.chart.toUnixMs)}`}
            className="row-span-3 grid min-w-0 grid-rows-subgrid [overflow-wrap:anywhere]"
          >
            <b className="font-medium">
              {change.label} on {change.node}
            </b>
            <p className="mb-1 text-xs text-dim">{movementOf(change)}</p>
            <Sparkline label={change.label} values={change.chart.values} comparison={change.chart.others} />
          </li>
        ))}
      </ol>
    </Card>
  );
}
