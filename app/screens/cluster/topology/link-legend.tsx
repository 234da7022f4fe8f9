import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { nodeNameOf } from '../node-name.ts';
import { describeConnectedGroups } from './groups-in-words.ts';
import { isNodeDown, type LinkState, type LinkView } from './links.ts';
import { linkStrokes } from './strokes.ts';

const words: readonly (readonly [LinkState, string])[] = [
  ['up', 'up'],
  ['cut', '✕ cut by a fault'],
  ['down', 'no messages'],
  ['stopped', 'not running'],
  ['unknown', 'unknown'],
];

/** Describes which nodes hear each other, and explains the kinds of lines in the graph. */
export function LinkLegend(props: { links: readonly LinkView[]; cluster: ClusterView; isCurrent: boolean }) {
  const { links, cluster } = props;
  const down = cluster.nodes.filter((node) => isNodeDown(node, props.isCurrent));
  const there = new Set(links.map((link) => link.state));
  const slots = cluster.nodes.filter((node) => !down.includes(node)).map((node) => node.memberSlot);
  return (
    <div className="mt-1 grid gap-1.5 text-center">
      <p className="name text-xs text-balance text-dim">
        {describeConnectedGroups({
          slots,
          others: down.length > 0,
          links,
          nameOf: (slot) => nodeNameOf(cluster, slot),
        })}
        {down.length > 0 && (
          <span className="block text-faint">Not running: {formatList(down.map(({ name }) => name))}</span>
        )}
      </p>
      <p className="flex flex-wrap justify-center gap-x-4 text-xs text-faint">
        {words
          .filter(([state]) => there.has(state))
          .map(([state, word]) => (
            <span key={state} className="inline-flex items-center gap-1.5">
              <svg aria-hidden width="22" height="4" viewBox="0 0 22 4">
                <path
                  d="M0 2H22"
                  stroke={linkStrokes[state].colour}
                  strokeWidth={linkStrokes[state].width}
                  strokeDasharray={linkStrokes[state].dash}
                />
              </svg>
              {word}
            </span>
          ))}
      </p>
    </div>
  );
}
