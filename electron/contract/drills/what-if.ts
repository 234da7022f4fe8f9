/** The drill that imitates an incident, and what the simulator predicts for a drill with other settings and layouts. */
import * as z from 'zod';
import { paxosTimingBounds } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { pluralize, formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { call, fromHosts } from '../model/call.ts';
import { explainIncidentRequestSchema } from '../incidents/causes.ts';
import { drillInputSchema, MAX_SIMULATED_NODES } from './drills.ts';
import { nameSchema } from '../model/model.ts';
import { parseDurationInput } from '../basics/quantities.ts';
import type { TableCell, TableColumns } from '../basics/table-columns.ts';

export const MAX_WHAT_IF_VARIANTS = 8;

/** The durations that a variant can change, by the names that people type. */
export const whatIfDurationFields = {
  'election-timeout': { field: 'electionTimeoutMs', label: 'Election timeout', ...paxosTimingBounds.electionTimeoutMs },
  heartbeat: { field: 'heartbeatMs', label: 'Heartbeat', ...paxosTimingBounds.heartbeatMs },
  'round-trip': { field: 'roundTripMs', label: 'Round trip', min: 0.05, max: 2000 },
  sync: { field: 'syncMs', label: 'Sync', min: 0.05, max: 2000 },
} as const;
export const whatIfVariantKeys = ['nodes', 'leader', ...Object.keys(whatIfDurationFields)];

const time = ({ min, max }: { min: number; max: number }) => z.number().min(min).max(max).optional();

/** How a simulated cluster differs from the real one. */
const whatIfVariantSchema = z.object({
  nodes: z.number().int().min(1).max(MAX_SIMULATED_NODES).optional(),
  /** The node that leads when the faults begin. */
  leader: nameSchema.optional(),
  electionTimeoutMs: time(whatIfDurationFields['election-timeout']),
  heartbeatMs: time(whatIfDurationFields.heartbeat),
  roundTripMs: time(whatIfDurationFields['round-trip']),
  syncMs: time(whatIfDurationFields.sync),
});
export type WhatIfVariant = z.infer<typeof whatIfVariantSchema>;

/** Reads one typed change. A text says what is wrong with it. */
export function parseVariantChange(key: string, typed: string): WhatIfVariant | string {
  const text = typed.trim().toLowerCase();
  if (key === 'leader') return whatIfVariantSchema.safeParse({ leader: text }).data ?? 'specify a node, such as node-2';
  if (key === 'nodes') {
    const nodes = /^\d+$/.test(text) ? Number(text) : 0;
    return whatIfVariantSchema.safeParse({ nodes }).data ?? `specify a whole number from 1 to ${MAX_SIMULATED_NODES}`;
  }
  const [, setting] = Object.entries(whatIfDurationFields).find(([name]) => name === key) ?? [];
  if (setting === undefined) return `only these settings can be changed: ${whatIfVariantKeys.join(', ')}`;
  const ms = parseDurationInput(text, { bare: 'ms', min: setting.min, max: setting.max });
  return typeof ms === 'number' ? { [setting.field]: ms } : ms.message;
}

/** "5 nodes, election timeout 1 s". */
export function variantTitle(variant: WhatIfVariant): string {
  const { nodes, leader } = variant;
  const times = Object.values(whatIfDurationFields).map(
    ({ field, label }) => variant[field] && `${label.toLowerCase()} ${formatDuration(variant[field])}`,
  );
  const parts = [nodes && pluralize(nodes, 'node'), leader && `${leader} leads`, ...times];
  return parts.filter(Boolean).join(', ') || 'unchanged';
}

export const simulatedLatenciesSchema = whatIfVariantSchema.pick({ roundTripMs: true, syncMs: true });

/** `cause` is a name from the table of causes; `text` says what happened. */
const causeSchema = z.object({ cause: z.string(), text: z.string() });

const incidentDrillSchema = z.object({
  name: z.string(),
  /** The drill's file. null: nothing can be imitated. */
  text: z.string().nullable(),
  /** What happened, as in the explanation. */
  sentence: z.string(),
  /** For how long all writes stopped. null: no such stop is recorded. */
  stoppedMs: z.number().nullable(),
  /** The cluster's typical latencies around the time of the incident, as far as they were recorded. */
  speed: simulatedLatenciesSchema,
  /** `step` is the verb of a step. `differences`: where the fault is not like the cause. */
  imitated: z.array(causeSchema.extend({ step: z.string(), differences: z.array(z.string()) })),
  notImitated: z.array(causeSchema.extend({ why: z.string() })),
  /** What else differs or is unknown. */
  notes: z.array(z.string()),
});
export type IncidentDrill = z.infer<typeof incidentDrillSchema>;

/** Everything in which the drill is not like the incident, one text each. */
export function incidentDrillCaveats({ imitated, notImitated, notes }: IncidentDrill): string[] {
  return [
    ...notImitated.map(({ text, why }) => `Not simulated: ${text}. ${why}`),
    ...imitated.flatMap(({ text, differences }) =>
      differences.length === 0 ? [] : `Partly simulated: ${text}. ${differences.join(' ')}`,
    ),
    ...notes,
  ];
}

const variantResultSchema = z.object({
  title: z.string(),
  variant: whatIfVariantSchema,
  /** The figures of the run with the median write gap. null: `problem` says why there are none. */
  figures: z
    .object({
      writeGapMs: z.number(),
      shortestGapMs: z.number(),
      longestGapMs: z.number(),
      /** Whether writes stop for a second or more in all, some or no runs. `unknown`: not in the simulated steps. */
      writesStop: z.enum(['yes', 'sometimes', 'no', 'unknown']),
      operations: z.number().int(),
      errors: z.number().int(),
      p99Ms: z.number().nullable(),
      leaderChanges: z.number().int(),
    })
    .nullable(),
  /** Why a run did not play the whole drill. Its write gap is then only a lower bound. */
  problem: z.string().nullable(),
});
export type WhatIfVariantResult = z.infer<typeof variantResultSchema>;

const whatIfResultSchema = z.object({
  /** The first is for the cluster as it is. */
  answers: z.array(variantResultSchema),
  /** What the simulator assumed, and what it left out. */
  limits: z.array(z.string()),
});
export type WhatIfResult = z.infer<typeof whatIfResultSchema>;

/** Warns if the simulated write downtime differs from the recorded downtime by more than a factor of two. */
export function simulationWarnings(
  { stoppedMs }: Pick<IncidentDrill, 'stoppedMs'>,
  [asItIs]: readonly WhatIfVariantResult[],
): string[] {
  const gapMs = asItIs?.figures?.writeGapMs;
  if (stoppedMs === null || gapMs === undefined || (gapMs <= 2 * stoppedMs && stoppedMs <= 2 * gapMs)) return [];
  return [
    `Writes actually stopped for ${formatDuration(stoppedMs)}, but for ${formatDuration(gapMs)} in the simulator. The other rows may be equally inaccurate.`,
  ];
}

const ifSimulated =
  (cellOf: (figures: NonNullable<WhatIfVariantResult['figures']>, answer: WhatIfVariantResult) => TableCell) =>
  (answer: WhatIfVariantResult) =>
    answer.figures === null ? '–' : cellOf(answer.figures, answer);

export const whatIfResultColumns = {
  'what if': (one) => one.title,
  'writes stop': (one) => one.figures?.writesStop ?? 'unknown',
  'write downtime': ifSimulated(
    (one, { problem }) => `${problem === null ? '' : 'at least '}${formatDuration(one.writeGapMs)}`,
  ),
  'over all runs': ifSimulated((one) =>
    [...new Set([one.shortestGapMs, one.longestGapMs].map(formatDuration))].join(' to '),
  ),
  'failed requests': ifSimulated((one) => `${one.errors} of ${one.operations}`),
  p99: ifSimulated((one) => (one.p99Ms === null ? null : formatDuration(one.p99Ms))),
  'leader changes': ifSimulated((one) => one.leaderChanges),
} satisfies TableColumns<WhatIfVariantResult>;

const whatIfRequestSchema = drillInputSchema.extend({
  /** Default: what the nodes measure now. */
  speed: simulatedLatenciesSchema.optional(),
  /** Default: two more nodes, a shorter and a longer election timeout, and other leaders. */
  variants: z.array(whatIfVariantSchema).max(MAX_WHAT_IF_VARIANTS).optional(),
});
export type WhatIfRequest = z.infer<typeof whatIfRequestSchema>;

export const whatIfCalls = {
  /** Writes a drill from the causes of a period. Nothing is saved or run. */
  imitate: call({ role: 'operator', ...fromHosts })
    .input(z.object({ period: explainIncidentRequestSchema, incidentId: z.number().int().min(0).nullable() }))
    .output(incidentDrillSchema),
  /** Simulates the drill on the cluster as it is, and on each variant. No host is touched. */
  whatIf: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused' })
    .input(whatIfRequestSchema)
    .output(whatIfResultSchema),
};
