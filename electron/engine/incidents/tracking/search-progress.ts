/** Stores up to when a cluster was observed or searched for incidents, and which earlier periods were left out. */
import * as z from 'zod';
import { unsearchedPeriodSchema } from '../../../contract/incidents/incidents.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { mergePeriods, subtractPeriod } from '../../../shared/periods.ts';
import { migrateSearchProgress } from '../../migrations/incidents.ts';
import type { FleetStore } from '../../state/store/store.ts';

const SEARCHED = 'incidentsSearched';

const gapSchema = unsearchedPeriodSchema.omit({ clusterId: true }).extend({
  /** The node whose record is missing. An `unreadable` period is searched again when its host answers. */
  nodeId: z.string().optional(),
  notedAtUnixMs: z.number(),
});
export type IncidentSearchGap = z.infer<typeof gapSchema>;

const progressSchema = z.object({
  upToUnixMs: z.number(),
  /** The usual latency of commits at that time. */
  usualMs: z.number().nullable(),
  gaps: z.array(gapSchema),
});
type Progress = z.infer<typeof progressSchema>;

/** A period whose records are gone is reported for this long. */
const REPORTED_MS = 30 * 24 * 3_600_000;
/** If there are more gaps with the same reason, the closest are joined. */
const MAX_SIMILAR_GAPS = 5;

export const isFinalSearchGap = ({ reason }: IncidentSearchGap) => reason !== 'pending' && reason !== 'unreadable';

export class IncidentSearchProgress {
  readonly #store: Pick<FleetStore, 'getDocument' | 'putDocument' | 'getCluster'>;
  readonly #clusterId: string;

  constructor(store: Pick<FleetStore, 'getDocument' | 'putDocument' | 'getCluster'>, clusterId: string) {
    this.#store = store;
    this.#clusterId = clusterId;
  }

  /** The gaps are newest first. */
  read(): Progress {
    const createdAtUnixMs = this.#store.getCluster(this.#clusterId)?.createdAtUnixMs;
    const schema = z.preprocess((doc) => migrateSearchProgress(doc, createdAtUnixMs), progressSchema);
    return this.#store.getDocument(SEARCHED, this.#clusterId, schema) ?? { upToUnixMs: 0, usualMs: null, gaps: [] };
  }

  update(changes: Partial<Progress>): void {
    const progress = { ...this.read(), ...changes };
    const current = progress.gaps.filter(
      (gap) => !isFinalSearchGap(gap) || progress.upToUnixMs - gap.notedAtUnixMs < REPORTED_MS,
    );
    const gaps = [...Map.groupBy(current, ({ reason, nodeId }) => `${reason} ${nodeId}`).values()]
      .flatMap((similar) => joined(similar))
      .sort((a, b) => b.toUnixMs - a.toUnixMs);
    this.#store.putDocument(SEARCHED, this.#clusterId, { ...progress, gaps });
  }

  /** Replaces the gaps within a period that has just been searched. */
  noteSearched(period: Period, gaps: readonly IncidentSearchGap[]): void {
    this.update({ gaps: [...subtractPeriod(this.read().gaps, period), ...gaps] });
  }
}

function joined(similar: readonly IncidentSearchGap[], gapMs = 1000): IncidentSearchGap[] {
  const periods = mergePeriods(similar, gapMs);
  if (periods.length > MAX_SIMILAR_GAPS) return joined(similar, 2 * gapMs);
  return periods.map((period) => ({
    ...similar
      .filter(({ fromUnixMs }) => fromUnixMs >= period.fromUnixMs && fromUnixMs <= period.toUnixMs)
      .reduce((latest, one) => (one.notedAtUnixMs >= latest.notedAtUnixMs ? one : latest)),
    ...period,
  }));
}
