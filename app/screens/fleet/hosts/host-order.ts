/** Sorts hosts: the least healthy first, or by one column. */
import { diskRatio, fsyncP99Ms, type HostFigures, memoryRatio } from '../../../live/host-figures.ts';

const driveRank = { bad: 3, warn: 2, ok: 1 } as const;
const levelRank = { bad: 3, unknown: 2, warn: 1, ok: 0 } as const;

/** The sort value of each column. The highest is the worst. null: unknown. */
const ranks = {
  health: ({ host, health }: HostFigures) =>
    host.reachability.state === 'reachable' ? levelRank[health?.level ?? 'unknown'] : levelRank.unknown,
  cpu: ({ host }: HostFigures) => host.sample?.cpuRatio ?? null,
  memory: ({ host }: HostFigures) => memoryRatio(host),
  disk: ({ host }: HostFigures) => diskRatio(host),
  fsync: ({ nodes }: HostFigures) => fsyncP99Ms(nodes),
  drives: ({ health }: HostFigures) => (health?.driveLevel == null ? null : driveRank[health.driveLevel]),
  temperature: ({ health }: HostFigures) => health?.hottestCelsius ?? null,
  clock: ({ host }: HostFigures) => (host.clockOffsetMs === null ? null : Math.abs(host.clockOffsetMs)),
} satisfies Record<string, (figures: HostFigures) => number | null>;

export type RankedColumn = keyof typeof ranks;

export interface HostSort {
  readonly by: RankedColumn | 'name';
  readonly reversed: boolean;
}

export const worstFirst: HostSort = { by: 'health', reversed: false };

/** Whether the host's figures are current. */
function isHeard({ health }: HostFigures): boolean {
  return health === null || health.sampledAtUnixMs !== null;
}

/** Host ids, highest rank first. Unknown ranks are always last; equal ones are sorted by name. */
export function orderOf(hosts: readonly HostFigures[], { by, reversed }: HostSort): string[] {
  const direction = reversed ? -1 : 1;
  const rank = (figures: HostFigures) => {
    if (by === 'name') return 0;
    return by === 'health' || isHeard(figures) ? ranks[by](figures) : null;
  };
  const byName = (a: HostFigures, b: HostFigures) =>
    a.host.name.localeCompare(b.host.name, 'en', { numeric: true }) * (by === 'name' ? direction : 1);
  return hosts
    .map((figures) => ({ figures, rank: rank(figures) }))
    .sort((a, b) => {
      if (a.rank === null || b.rank === null)
        return Number(a.rank === null) - Number(b.rank === null) || byName(a.figures, b.figures);
      return (b.rank - a.rank) * direction || byName(a.figures, b.figures);
    })
    .map(({ figures }) => figures.host.hostId);
}
