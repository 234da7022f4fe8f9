/**
 * The nodes on a ring, and the links between them. If both directions have the same state, they are one line; otherwise
 * each has its own line with an arrow. Line patterns show the state, so colour is not needed.
 */
import { useState } from 'react';
import { type ClusterView, formatBallot, type NodeView } from '../../../../electron/contract/model/model.ts';
import { type NodeDisplayState, nodeDisplayStateOf } from '../../../live/node-state.ts';
import { nodeColour } from '../../../ui/node-colour.ts';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { formatMs } from '../../../words/format.ts';
import { type LinkPair, type LinkView, linkPairsOf } from './links.ts';
import {
  groupingLabelKeys,
  topologyRingPosition,
  type TopologyRingPoint,
  layoutTopologyRing,
  topologyRingSize,
  TOPOLOGY_RING_WIDTH,
} from './ring.ts';
import { linkStrokes } from './strokes.ts';

/** Room for the names of the groups. */
const MARGIN = { x: 44, y: 24 };
/** A small text that stays readable over a line. */
const haloed = { textAnchor: 'middle', fontSize: 12, stroke: 'var(--color-panel)', paintOrder: 'stroke' } as const;

export function TopologyGraph(props: { cluster: ClusterView; links: readonly LinkView[]; isCurrent: boolean }) {
  const { nodes } = props.cluster;
  const [chosenKey, setKey] = useState('');
  const keys = groupingLabelKeys(nodes);
  const key = keys.includes(chosenKey) ? chosenKey : keys[0];
  const { order, groups } = layoutTopologyRing(nodes, key);
  const critical = props.cluster.survival?.find((one) => one.key === key)?.stopsWrites ?? [];
  const margin = key === undefined ? { x: 0, y: 0 } : MARGIN;
  const places = new Map(order.map((node, index) => [node.memberSlot, topologyRingPosition(index, nodes.length)]));
  const radius = nodes.length > 9 ? 13 : 20;
  const pairs = linkPairsOf(props.links);
  const cut = props.links.filter((link) => link.state === 'cut').length;
  return (
    <figure aria-label={`${nodes.length} nodes, ${props.links.length} directed links, ${cut} of them cut`}>
      {key !== undefined && (
        <SegmentedControl
          label="Group by"
          value={key}
          onChange={setKey}
          options={keys.map((one) => ({ value: one, label: one }))}
        />
      )}
      <svg
        aria-hidden
        viewBox={`${-margin.x} ${-margin.y} ${TOPOLOGY_RING_WIDTH + 2 * margin.x} ${topologyRingSize(nodes.length).height + 2 * margin.y}`}
        className="block h-auto max-h-[300px] w-full"
      >
        {groups.map((group) => (
          <LabelBand
            key={group.value}
            {...group}
            labelKey={key ?? ''}
            count={nodes.length}
            radius={radius}
            isCritical={critical.includes(group.value)}
          />
        ))}
        {pairs.map((pair) => (
          <Pair
            key={`${pair.there.from}-${pair.there.to}`}
            pair={pair}
            places={places}
            radius={radius}
            few={nodes.length <= 5}
          />
        ))}
        {nodes.map((node) => (
          <NodeDot
            key={node.nodeId}
            node={node}
            state={nodeDisplayStateOf(node, props.cluster, props.isCurrent)}
            at={places.get(node.memberSlot) ?? { x: 0, y: 0 }}
            radius={radius}
          />
        ))}
      </svg>
    </figure>
  );
}

function Pair(props: { pair: LinkPair; places: ReadonlyMap<number, TopologyRingPoint>; radius: number; few: boolean }) {
  const { there, back } = props.pair;
  const from = props.places.get(there.from);
  const to = props.places.get(there.to);
  if (from === undefined || to === undefined) return null;
  const same = there.state === back.state;
  if (!same)
    return (
      <g>
        <Line link={there} from={from} to={to} radius={props.radius} aside={5} arrow />
        <Line link={back} from={to} to={from} radius={props.radius} aside={5} arrow />
      </g>
    );
  const roundTrip = there.roundTripMs ?? back.roundTripMs;
  // Links across the ring cross near their middle, so their labels are moved away from it.
  const across = Math.hypot(to.x - from.x, to.y - from.y) > 190 && props.few;
  const share = across ? 0.36 : 0.5;
  const middle = { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
  return (
    <g>
      <Line link={there} from={from} to={to} radius={props.radius} aside={0} />
      {props.few && there.state === 'up' && roundTrip !== null && (
        <text {...haloed} x={middle.x} y={middle.y + 4} fill="var(--color-faint)" strokeWidth="5">
          {formatMs(roundTrip)}
        </text>
      )}
    </g>
  );
}

/** A line between the edges of two nodes, shifted to the right by `aside`. */
function Line(props: {
  link: LinkView;
  from: TopologyRingPoint;
  to: TopologyRingPoint;
  radius: number;
  aside: number;
  arrow?: boolean;
}) {
  const { from, to } = props;
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const along = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  const right = { x: -along.y * props.aside, y: along.x * props.aside };
  const gap = props.radius + 5;
  const start = { x: from.x + along.x * gap + right.x, y: from.y + along.y * gap + right.y };
  const end = { x: to.x - along.x * gap + right.x, y: to.y - along.y * gap + right.y };
  const middle = { x: (start.x + end.x) / 2, y: (start.y + end.y) / 2 };
  const stroke = linkStrokes[props.link.state];
  const head = (size: number) =>
    `M${end.x} ${end.y}L${end.x - along.x * size - along.y * size * 0.55} ${end.y - along.y * size + along.x * size * 0.55}M${end.x} ${end.y}L${end.x - along.x * size + along.y * size * 0.55} ${end.y - along.y * size - along.x * size * 0.55}`;
  return (
    <g stroke={stroke.colour} strokeWidth={stroke.width} opacity={stroke.opacity} fill="none" strokeLinecap="round">
      <path d={`M${start.x} ${start.y}L${end.x} ${end.y}`} strokeDasharray={stroke.dash} />
      {props.arrow === true && <path d={head(7)} />}
      {props.link.state === 'cut' && <path d={`M${middle.x - 4} ${middle.y - 4}l8 8m0 -8l-8 8`} strokeWidth="2" />}
    </g>
  );
}

const pale = new Set<NodeView['condition']>(['minority', 'paused', 'unknown', 'stopped', 'failed']);

function rimOf(condition: NodeView['condition'], memberSlot: number): string {
  if (condition === 'unknown') return 'var(--color-unknown)';
  return condition === 'stopped' || condition === 'failed' ? 'var(--color-faint)' : nodeColour(memberSlot);
}

function NodeDot(props: { node: NodeView; state: NodeDisplayState; at: TopologyRingPoint; radius: number }) {
  const { node, at, radius } = props;
  const { condition, trouble, isWaiting } = props.state;
  const alarming = trouble && `var(--color-${trouble.level})`;
  const leads = condition === 'leader';
  const ballot = leads && node.sample ? `, ballot ${formatBallot(node.sample.leaderBallot)}` : '';
  const role = condition === 'follower' ? undefined : condition;
  const caption = trouble?.word ?? (isWaiting ? 'waits' : role);
  const dashed = pale.has(condition) && trouble === null && !isWaiting;
  const above = at.y < 90;
  return (
    <g>
      <title>{`${node.name}: ${condition}${ballot}`}</title>
      {leads && (
        <circle cx={at.x} cy={at.y} r={radius + 6} fill="none" stroke="var(--color-accent)" strokeWidth="1.6" />
      )}
      <circle
        cx={at.x}
        cy={at.y}
        r={radius}
        fill={alarming ?? 'var(--color-panel)'}
        stroke={alarming ?? rimOf(condition, node.memberSlot)}
        strokeWidth="2.6"
        strokeDasharray={dashed ? '4 3' : 'none'}
      />
      <text
        x={at.x}
        y={at.y + 4.5}
        textAnchor="middle"
        fontSize="13"
        fontWeight="650"
        fill={`var(--color-${alarming ? 'onaccent' : 'text'})`}
      >
        {node.memberSlot}
      </text>
      {caption !== undefined && (
        <text
          x={at.x}
          y={above ? at.y - radius - (leads ? 12 : 8) : at.y + radius + (leads ? 20 : 16)}
          {...haloed}
          fontWeight={leads || alarming ? 600 : 450}
          fill={alarming ?? (leads ? 'var(--color-accent)' : 'var(--color-dim)')}
          strokeWidth="4"
        >
          {caption}
        </text>
      )}
    </g>
  );
}

const MAX_NAME = 10;

/** A band behind the nodes of one rack or site, with its name. `at`: their positions on a ring of `count` nodes. */
function LabelBand(props: {
  labelKey: string;
  value: string;
  at: readonly number[];
  count: number;
  radius: number;
  isCritical: boolean;
}) {
  const { value, at, count, radius } = props;
  const [first = 0] = at;
  const path = [first, ...at].map((index) => topologyRingPosition(index, count)).map(({ x, y }) => `${x} ${y}`);
  // If the group's name falls beside a node, it moves further out to leave room for that node's caption.
  const name = topologyRingPosition(
    first + (at.length - 1) / 2,
    count,
    at.length % 2 === 1 ? radius + 38 : count <= 4 ? 0 : radius + 8,
  );
  const named = `${props.labelKey} ${value}`;
  const text = named.length > MAX_NAME ? value : named;
  const colour = props.isCritical ? 'var(--color-warn)' : 'var(--color-dim)';
  return (
    <g data-testid="label-band">
      <path
        d={`M${path.join('L')}`}
        fill="none"
        stroke={colour}
        strokeWidth={2 * radius + 22}
        strokeLinecap="round"
        strokeLinejoin="round"
        opacity="0.14"
      />
      <text x={name.x} y={name.y + 5} textAnchor="middle" fontSize="15" fontWeight="600" fill={colour}>
        {text.length > MAX_NAME ? `…${text.slice(1 - MAX_NAME)}` : text}
      </text>
    </g>
  );
}
