import { placeOf } from './ring.ts';

const LONGEST_NAME = 10;

/** A band behind the nodes of one rack or site, with its name. `at`: their positions on a ring of `count` nodes. */
export function LabelBand(props: {
  labelKey: string;
  value: string;
  at: readonly number[];
  count: number;
  radius: number;
  isCritical: boolean;
}) {
  const { value, at, count, radius } = props;
  const [first = 0] = at;
  const path = [first, ...at].map((index) => placeOf(index, count)).map(({ x, y }) => `${x} ${y}`);
  // Beside a node, the name leaves room for that node's caption.
  const name = placeOf(
    first + (at.length - 1) / 2,
    count,
    at.length % 2 === 1 ? radius + 38 : count <= 4 ? 0 : radius + 8,
  );
  const named = `${props.labelKey} ${value}`;
  const text = named.length > LONGEST_NAME ? value : named;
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
        {text.length > LONGEST_NAME ? `…${text.slice(1 - LONGEST_NAME)}` : text}
      </text>
    </g>
  );
}
