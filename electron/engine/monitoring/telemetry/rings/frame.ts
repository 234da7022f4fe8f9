/** All figures of one second: a row of values for each observed host, disk, node and cluster. */
import { type MetricSubjectKind, metricSubjectKindOf } from '../../../../contract/monitoring/metrics.ts';
import { metricRowLayoutOf } from './row-layout.ts';

export interface MetricFrameRow {
  readonly subject: string;
  readonly kind: MetricSubjectKind;
  /** One value per metric, in the contract's order. NaN: unknown. */
  readonly values: Float64Array;
}

export class MetricFrame {
  /** Milliseconds since 1970, a whole second on the engine's clock. */
  readonly atUnixMs: number;
  readonly rows: MetricFrameRow[] = [];

  constructor(atUnixMs: number) {
    this.atUnixMs = Math.floor(atUnixMs / 1000) * 1000;
  }

  /**
   * Adds the figures of a subject. Missing ones and null are unknown. Throws if the subject or a metric does not
   * exist.
   */
  put(subject: string, figures: Readonly<Record<string, number | null | undefined>>): void {
    const kind = metricSubjectKindOf(subject);
    if (kind === null) throw new Error(`there are no series of "${subject}"`);
    const layout = metricRowLayoutOf(kind);
    const values = new Float64Array(layout.fields.length).fill(Number.NaN);
    for (const [metric, value] of Object.entries(figures)) {
      const index = layout.indexOf(metric);
      if (index === -1) throw new Error(`a ${kind} has no metric "${metric}"`);
      if (value !== null && value !== undefined) values[index] = value;
    }
    this.rows.push({ subject, kind, values });
  }
}
