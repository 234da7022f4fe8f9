/** Keeps the reports of the last drills. */
import * as z from 'zod';
import {
  type DrillReport,
  type DrillRun,
  drillReportSchema,
  drillRunSchema,
  probeSummarySchema,
} from '../../../contract/drills/drills.ts';
import { storedDrillReportSchema } from '../../migrations/drill-report.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { FleetStore } from '../../state/store/store.ts';

const KIND = 'drillRun';
const MAX_REPORTS = 100;
/** The part of a stored report that a list needs. */
const headSchema = drillRunSchema.extend({
  figures: z.object({ writeGapMs: z.number(), probes: z.array(probeSummarySchema).optional() }),
});

/** Newest first. */
export function listDrillReports(store: FleetStore, clusterId: string | null): DrillRun[] {
  const about = { kind: KIND, schema: headSchema, limit: MAX_REPORTS };
  return store
    .findDocuments(about, (run) => clusterId === null || run.clusterId === clusterId)
    .map(({ figures, ...run }) => Object.assign(run, figures));
}

/** Throws FailureError `notFound`. */
export function getDrillReport(store: FleetStore, operationId: string): DrillReport {
  const report = store.getDocument(KIND, operationId, storedDrillReportSchema);
  if (report !== null) return report;
  throw new FailureError({
    kind: 'notFound',
    message: `There is no drill report ${operationId}.`,
    nextStep: `List the reports. The last ${MAX_REPORTS} are kept. A drill has no report while it runs, or if its console was killed.`,
  });
}

/** Adds the figures of the last run of the same drill, so that the comparison outlives that run's report. */
export function saveDrillReport(store: FleetStore, report: Omit<DrillReport, 'previous'>): void {
  const runs = listDrillReports(store, null);
  const last = runs.find(({ drill, clusterId }) => drill === report.drill && clusterId === report.clusterId);
  const before = last && getDrillReport(store, last.operationId);
  const previous = before ? { ...before, isSameFile: before.text === report.text } : null;
  store.putDocument(KIND, report.operationId, drillReportSchema.parse({ ...report, previous }));
  for (const { operationId } of runs.slice(MAX_REPORTS - 1)) store.removeDocument(KIND, operationId);
}
