/** The networks that the clusters are measured on, and the check that a network is as described. */

/** A cable takes time to wake up, above all after a long wait. So a packet may take this much longer. */
const MAX_EXTRA = { ms: 0.4, share: 0.025 };

export interface Layout {
  readonly name: string;
  readonly description: string;
  /** For each voter's host. The round trip between two hosts is the greater of their values. */
  readonly roundTripsMs: readonly number[];
}

function even(voters: number, ms: number): Layout {
  const description = `${voters} voters with round trips of ${ms} ms`;
  return { name: `${voters}x${ms}ms`, description, roundTripsMs: Array.from({ length: voters }, () => ms) };
}

/** The rows at a follower use the last host. */
export const layouts: readonly Layout[] = [
  even(3, 20),
  even(3, 2),
  even(5, 20),
  even(5, 2),
  {
    name: 'far',
    description: '2 voters with a round trip of 2 ms, and the follower at 40 ms from both',
    roundTripsMs: [2, 2, 40],
  },
];

/** Hosts are given by their positions. */
export function oneWayMs({ roundTripsMs }: Layout, from: number, to: number): number {
  return Math.max(...roundTripsMs.filter((_, at) => at === from || at === to)) / 2;
}

export interface MeasuredDelay {
  readonly from: number;
  readonly to: number;
  readonly ms: number;
}

/** Describes each direction whose delay is unknown or is not the layout's. */
export function wrongDelays(layout: Layout, measured: readonly MeasuredDelay[]): string[] {
  const hosts = [...layout.roundTripsMs.keys()];
  return hosts.flatMap((from) =>
    hosts.flatMap((to) => {
      const wanted = oneWayMs(layout, from, to);
      const ms = measured.find((one) => one.from === from && one.to === to)?.ms;
      const maxMs = wanted * (1 + MAX_EXTRA.share) + MAX_EXTRA.ms;
      if (from === to || (ms !== undefined && ms >= wanted && ms <= maxMs)) return [];
      return `host ${from + 1} to host ${to + 1}: ${ms?.toFixed(2) ?? 'unknown'} ms instead of ${wanted}`;
    }),
  );
}
