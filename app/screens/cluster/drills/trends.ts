/** The figures of drills over their last runs. */
import type { DrillRun } from '../../../../electron/contract/drills.ts';

const MAX_RUNS = 20;

/** null: it was not measured. */
export interface Trend {
  readonly drill: string;
  readonly figure: string;
  /** Oldest first. */
  readonly points: readonly { readonly run: DrillRun; readonly ms: number | null }[];
  readonly latestMs: number | null;
  readonly medianMs: number | null;
  readonly worstMs: number | null;
}

/** `all`: newest first. Drills that ran only once are left out. */
export function trendsOf(all: readonly DrillRun[]): Trend[] {
  return [...new Set(all.map(({ drill }) => drill))].flatMap((drill) => {
    const runs = all
      .filter((run) => run.drill === drill)
      .slice(0, MAX_RUNS)
      .reverse();
    const trend = (figure: string, msOf: (run: DrillRun) => number | null | undefined): Trend => {
      const points = runs.map((run) => ({ run, ms: msOf(run) ?? null }));
      const sorted = points.flatMap(({ ms }) => ms ?? []).sort((a, b) => a - b);
      const [low, high] = [Math.floor, Math.ceil].map((round) => sorted[round((sorted.length - 1) / 2)]);
      const medianMs = low === undefined || high === undefined ? null : (low + high) / 2;
      return { drill, figure, points, latestMs: points.at(-1)?.ms ?? null, medianMs, worstMs: sorted.at(-1) ?? null };
    };
    if (runs.length < 2) return [];
    const probes = (runs.at(-1)?.probes ?? []).map(({ name }) =>
      trend(`probe ${name}, bad for`, (run) => run.probes?.find((one) => one.name === name)?.longestBadMs),
    );
    return [trend('write downtime', (run) => run.writeGapMs)].concat(probes);
  });
}
