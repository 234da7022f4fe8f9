/** Sorts hosts: the least healthy first, or by one column. */
import { hostDiskUsedRatio, fsyncP99Ms, type HostRowData, hostMemoryUsedRatio } from '../../../live/host-figures.ts';

const driveRank = { bad: 3, warn: 2, ok: 1 } as const;
const levelRank = { bad: 3, unknown: 2, warn: 1, ok: 0 } as const;

/** The sort value of each column. The highest is the worst. null: unknown. */
const ranks = {
  health: ({ host, health }: HostRowData) =>
    host.reachability.state === 'reachable' ? levelRank[health?.level ?? 'unknown'] : levelRank.unknown,
  cpu: ({ host }: HostRowData) => host.sample?.cpuRatio ?? null,
  memory: ({ host }: HostRowData) => hostMemoryUsedRatio(host),
  disk: ({ host }: HostRowData) => hostDiskUsedRatio(host),
  fsync: ({ nodes }: HostRowData) => fsyncP99Ms(nodes),
  drives: ({ health }: HostRowData) => (health?.driveLevel == null ? null : driveRank[health.driveLevel]),
  temperature: ({ health }: HostRowData) => health?.hottestCelsius ?? null,
  clock: ({ host }: HostRowData) => (host.clockOffsetMs === null ? null : Math.abs(host.clockOffsetMs)),
} satisfies Record<string, (figures: HostRowData) => number | null>;

export type HostSortColumn = keyof typeof ranks;

export interface HostSort {
  readonly by: HostSortColumn | 'name';
  readonly reversed: boolean;
}

export const worstFirstHostSort: HostSort = { by: 'health', reversed: false };

/** Whether the host's figures are current. */
function isHeard({ health }: HostRowData): boolean {
  return health === null || health.sampledAtUnixMs !== null;
}

/** Host ids, highest rank first. Unknown ranks are always last; equal ones are sorted by name. */
export function sortedHostIds(hosts: readonly HostRowData[], { by, reversed }: HostSort): string[] {
  const direction = reversed ? -1 : 1;
  const rank = (figures: HostRowData) => {
    if (by === 'name') return 0;
    return by === 'health' || isHeard(figures) ? ranks[by](figures) : null;
  };
  const byName = (a: HostRowData, b: HostRowData) =>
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
