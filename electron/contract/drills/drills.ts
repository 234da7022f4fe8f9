/** Drills: a sequence of faults while test clients read and write, and conditions that decide whether it passes. */
import * as z from 'zod';
import { call, type CallRules, ownData } from '../model/call.ts';
import { clusterIdSchema, operationIdSchema } from '../model/model.ts';
import { roleSchema } from '../model/person.ts';
import { operationStartedSchema } from '../state/operations.ts';
import { objectionsSchema } from '../changes/preview.ts';

export const MAX_DRILL_SEED = 0xffffffff;
export const MAX_DRILL_CHARACTERS = 100_000;
export const MAX_SIMULATED_NODES = 15;
export const MAX_DRILL_REPETITIONS = 1000;

/** The seed of a repetition. The first one has `index` 0. */
export const seedOfRepetition = (seed: number, index: number): number => (seed + index) % (MAX_DRILL_SEED + 1);

/** `notInjected`: a step was not done, or had no effect. `unknown`: the figures do not decide. Only `pass` succeeds. */
const drillVerdictSchema = z.enum(['pass', 'fail', 'aborted', 'notInjected', 'unknown']);
export type DrillVerdict = z.infer<typeof drillVerdictSchema>;

export const drillVerdictLabels: Record<DrillVerdict, string> = {
  pass: 'Passed',
  fail: 'Failed',
  aborted: 'Aborted',
  notInjected: 'Not injected',
  unknown: 'Unknown',
};

export const LATE_WRITES_EXPLANATION =
  'A late write failed at its client, but took effect after a later write to the same key had succeeded. Late writes do not affect the verdict.';

const expectationTitles = new Map([
  ['write gap', 'write downtime'],
  ['errors', 'failed requests'],
]);

/** What reports call the figure of an expectation. `name` is its key in a drill's file. */
export const expectationTitle = (name: string): string => expectationTitles.get(name) ?? name;

export const expectationLabel = (holds: boolean | null): string => (holds === null ? 'unknown' : holds ? 'yes' : 'NO');

/** A cluster's measured latencies. Together with its timeouts, they convert a limit such as "2 failovers" into a time. */
export const clusterLatenciesSchema = z.object({
  syncMs: z.number().nonnegative(),
  /** Between nodes. */
  roundTripMs: z.number().nonnegative(),
  /** Between the console, where the clients run, and its farthest host. */
  clientRoundTripMs: z.number().nonnegative(),
});
export type ClusterLatencies = z.infer<typeof clusterLatenciesSchema>;

export const drillInputSchema = z.object({
  text: z.string().max(MAX_DRILL_CHARACTERS),
  /** What messages call the file. */
  source: z.string().max(4096),
  /** The random seed for targets, times and load. */
  seed: z.number().int().min(0).max(MAX_DRILL_SEED),
  clusterId: clusterIdSchema,
  /** The latencies from a preview, so that its limits apply. Default: the current latencies. */
  latencies: clusterLatenciesSchema.optional(),
});
export type DrillInput = z.infer<typeof drillInputSchema>;

const drillRequestSchema = drillInputSchema.extend({
  /** Allows steps that leave no quorum. */
  mayStopWrites: z.boolean(),
  /** Must be the cluster's name if a step deletes a node with its data. */
  confirmName: z.string().max(500).nullable().default(null),
  why: z.string().max(500).nullable().default(null),
  /** Allows the commands of the drill's probes and steps. */
  allowCommands: z.boolean().optional(),
  /** Where commands on this computer run. Default: the home folder. */
  folder: z.string().max(4096).optional(),
});
export type DrillRequest = z.infer<typeof drillRequestSchema>;

const simulationRequestSchema = drillInputSchema.omit({ clusterId: true }).extend({
  /** A model of a real cluster, or the given number of nodes with default settings. */
  on: z.union([
    z.object({ clusterId: clusterIdSchema }),
    z.object({ nodes: z.number().int().min(1).max(MAX_SIMULATED_NODES) }),
  ]),
});
export type SimulationRequest = z.infer<typeof simulationRequestSchema>;

/** `isSaved`: an operator saved it. Otherwise it comes with Synod. */
export const libraryDrillSchema = z.object({
  name: z.string(),
  about: z.string(),
  text: z.string(),
  isSaved: z.boolean().optional(),
  /** What a built-in drill finds out. */
  question: z.string().optional(),
});
export type LibraryDrill = z.infer<typeof libraryDrillSchema>;

const entrySchema = z.object({
  name: z.string(),
  about: z.string(),
  /** The allowed words, or an example. Empty: further entries follow, or free text. */
  values: z.array(z.string()).readonly(),
  /** The names of the nodes or hosts are valid values too. */
  names: z.enum(['nodes', 'hosts']).optional(),
  isOptional: z.boolean().optional(),
});
export type DrillGrammarEntry = z.infer<typeof entrySchema>;

/** The entries that a drill's file may have in each place, for an editor's completion. */
const grammarSchema = z.object({
  file: z.array(entrySchema),
  expect: z.array(entrySchema),
  abort: z.array(entrySchema),
  load: z.array(entrySchema),
  probes: z.array(entrySchema),
  steps: z.array(entrySchema.extend({ settings: z.array(entrySchema) })),
});
export type DrillGrammar = z.infer<typeof grammarSchema>;

/** What a drill would do to a cluster now. */
const drillPreviewSchema = objectionsSchema.extend({
  name: z.string(),
  about: z.string(),
  steps: z.array(z.string()),
  /** What each fault means for the quorum and for writes, up to the first that stops them. */
  effects: z.array(z.object({ step: z.string(), text: z.string() })).optional(),
  expects: z.array(z.string()),
  latencies: clusterLatenciesSchema.optional(),
  aborts: z.array(z.string()),
  /** The refusals that are about one step, with its line in the file. */
  refusedLines: z.array(z.object({ line: z.number().int(), message: z.string() })).optional(),
  /** Names the step that breaks the quorum, and therefore requires `mayStopWrites`. null: no step does. */
  stopsWrites: z.string().nullable(),
  /** Says which step deletes a node, so that it needs `confirmName`. null: none does. */
  deletesData: z.string().nullable(),
  /** The least role that may run or save this drill. */
  role: roleSchema,
  /** The load's rate and value size, if the file sets a load. */
  load: z.string().optional(),
  /** Which steps disturb the network in the kernel, and which inside the node: a sentence for each. */
  layers: z.array(z.string()).optional(),
  /** What each probe of the application asks. */
  probes: z.array(z.string()).optional(),
  /** These need `allowCommands`. `host` null: this computer. */
  commands: z.array(z.object({ probe: z.string(), host: z.string().nullable(), command: z.string() })).optional(),
  /** The commands of steps, which also need `allowCommands`. `on` is a host or a node, as the file names it. */
  stepCommands: z.array(z.object({ on: z.string(), run: z.string(), undo: z.string() })).optional(),
});
export type DrillPreview = z.infer<typeof drillPreviewSchema>;

const secondSchema = z.object({
  second: z.number().int(),
  writes: z.number().int(),
  errors: z.number().int(),
  /** Slowest answer in this second. null: no answer. */
  slowestMs: z.number().nullable(),
});

const counterexampleCallSchema = z.object({
  client: z.string(),
  calledAtMs: z.number(),
  returnedAtMs: z.number(),
  /** The request and its answer. */
  text: z.string(),
});
export type CounterexampleCall = z.infer<typeof counterexampleCallSchema>;

/** The result of an application probe, for comparing runs. `longestBadMs` null: not measured. */
export const probeSummarySchema = z.object({ name: z.string(), longestBadMs: z.number().nullable() });

const probeMetricsSchema = probeSummarySchema.extend({
  /** The longest time in which the probe failed or could not be run. */
  longestNotGoodMs: z.number(),
  totalBadMs: z.number(),
  attempts: z.number().int(),
  /** null: the drill still runs. */
  afterHealing: z.enum(['good', 'bad', 'unknown']).nullable(),
  /** The longest outages, oldest first. `detail`: what the first attempt found. */
  outages: z.array(
    z.object({ state: z.enum(['bad', 'unknown']), fromMs: z.number(), toMs: z.number(), detail: z.string() }),
  ),
  /** The slowest good answer in each second. 0: there was none. */
  slowestMs: z.array(z.number()),
});
export type ProbeMetrics = z.infer<typeof probeMetricsSchema>;

/** `violations` null: unknown. `first` describes one of them. */
const guaranteeResultSchema = z.object({
  checks: z.number().int(),
  violations: z.number().int().nullable(),
  first: z.string().nullable(),
});
export type GuaranteeResult = z.infer<typeof guaranteeResultSchema>;

/**
 * A node's log before its host went down, and after the boot. `acknowledgedUpTo` and `foundUpTo` count records. null:
 * unknown.
 */
const diskAfterBootSchema = z.object({
  node: z.string(),
  host: z.string(),
  acknowledgedUpTo: z.number().nullable(),
  foundUpTo: z.number().nullable(),
  /** The number of newly damaged places before the end of the log. */
  damages: z.number().nullable(),
  holds: z.boolean().nullable(),
  /** The drives under the node's data. Empty: unknown. */
  drives: z.array(z.object({ device: z.string(), model: z.string().nullable(), serial: z.string().nullable() })),
});
export type DiskCheckAfterBoot = z.infer<typeof diskAfterBootSchema>;

const drillMetricsSchema = z.object({
  operations: z.number().int(),
  writes: z.number().int(),
  errors: z.number().int(),
  /** Most frequent first. */
  errorKinds: z.array(z.object({ text: z.string(), count: z.number().int() })),
  /** Longest time without an acknowledged write. */
  writeGapMs: z.number(),
  /** The longest times without an acknowledged write, the longest first. */
  writeGaps: z.array(z.object({ fromMs: z.number(), toMs: z.number() })),
  p50Ms: z.number().nullable(),
  p99Ms: z.number().nullable(),
  leaderChanges: z.number().int(),
  /** Acknowledged writes that the cluster has lost. null: it could not be read at the end. */
  lostWrites: z.number().int().nullable(),
  /**
   * Failed writes that took effect after a later write to their key had succeeded. No verdict depends on them. null: unknown.
   */
  lateWrites: z.number().int().nullable(),
  /** null: the checker gave up. */
  linearizable: z.boolean().nullable(),
  /** Writes of a lock holder that took effect after another client had the lock. null: not measured. */
  staleLockWrites: z.number().int().nullable(),
  /** Events that were missing, repeated, out of order or made up. Missing: watches were not checked. */
  watches: guaranteeResultSchema.optional(),
  /** Leases that ended early. Missing: they were not checked. */
  leases: guaranteeResultSchema.optional(),
  /** The fewest calls that show a violation. Empty: there is none. */
  counterexample: z.array(counterexampleCallSchema),
  seconds: z.array(secondSchema),
  /** Missing: no application was probed. */
  probes: z.array(probeMetricsSchema).optional(),
  /** Missing: no host went down after a command of the drill. */
  disks: z.array(diskAfterBootSchema).optional(),
});
export type DrillMetrics = z.infer<typeof drillMetricsSchema>;

/** `holds` null: unknown. */
const drillExpectationSchema = z.object({
  name: z.string(),
  wanted: z.string(),
  seen: z.string(),
  holds: z.boolean().nullable(),
});
export type DrillExpectation = z.infer<typeof drillExpectationSchema>;

/** The result of a real or simulated run. All its times count from the start of the clients. */
const drillOutcomeSchema = z.object({
  verdict: drillVerdictSchema,
  summary: z.string(),
  steps: z.array(z.object({ step: z.string(), startedAtMs: z.number(), endedAtMs: z.number(), outcome: z.string() })),
  faults: z.array(z.object({ title: z.string(), fromMs: z.number(), toMs: z.number() })),
  expectations: z.array(drillExpectationSchema),
  figures: drillMetricsSchema,
});
export type DrillOutcome = z.infer<typeof drillOutcomeSchema>;

export const drillPredictionSchema = drillOutcomeSchema.extend({
  /** What the simulator assumed, and what it left out. */
  limits: z.array(z.string()),
  /** Every step was played, and the cluster recovered. null: unknown. */
  isWhole: z.boolean().nullable(),
});
export type DrillPrediction = z.infer<typeof drillPredictionSchema>;

/** Names a run, with its verdict. */
export const drillRunSchema = drillOutcomeSchema.pick({ verdict: true, summary: true }).extend({
  operationId: operationIdSchema,
  drill: z.string(),
  seed: z.number().int(),
  cluster: z.string(),
  clusterId: clusterIdSchema,
  startedAtUnixMs: z.number(),
});

/** What a list shows of a report. */
const listedRunSchema = drillRunSchema.extend({
  writeGapMs: z.number(),
  probes: z.array(probeSummarySchema).optional(),
});
export type DrillRun = z.infer<typeof listedRunSchema>;

export const REAL_INCIDENTS_UNKNOWN =
  "It is not known whether a real incident occurred during the drill, because the nodes' flight records were not read.";

export const drillReportSchema = drillRunSchema.extend({
  ...drillOutcomeSchema.shape,
  about: z.string(),
  /** The drill's file at the time of the run. */
  text: z.string(),
  who: z.string(),
  why: z.string().nullable(),
  endedAtUnixMs: z.number(),
  /** How the clients reached each node. Empty: unknown. */
  clientWays: z.array(z.object({ node: z.string(), way: z.enum(['direct', 'ssh']) })),
  /** The drill's steps were aborted. A broken guarantee makes the verdict `fail` nevertheless. */
  wasAborted: z.boolean().optional(),
  /** Failures of nodes during the drill that none of its faults accounts for. Missing: unknown. */
  incidents: z
    .array(z.object({ cause: z.string(), title: z.string(), text: z.string(), fromMs: z.number(), toMs: z.number() }))
    .optional(),
  /** The checks after the last step. `holds` false: the expected state was not observed. */
  healing: z.array(z.object({ text: z.string(), holds: z.boolean() })),
  /** A string explains why there is no prediction. */
  prediction: z.union([drillPredictionSchema, z.string()]),
  /** The last run of a drill with this name on this cluster. */
  previous: drillRunSchema
    .extend({
      isSameFile: z.boolean(),
      figures: drillMetricsSchema
        .omit({ seconds: true, counterexample: true })
        .extend({ probes: z.array(probeSummarySchema).optional() }),
    })
    .nullable(),
});
export type DrillReport = z.infer<typeof drillReportSchema>;

/** `svg` is a whole image that needs no other file. */
const drillPictureSchema = z.object({
  title: z.string(),
  svg: z.string(),
  /** The picture shows writes, failed requests or faults, which the console draws in one chart of its own. */
  isOfThroughput: z.boolean().optional(),
});
export type DrillReportSvg = z.infer<typeof drillPictureSchema>;

/** A report as people read it. */
const drillPageSchema = z.object({
  /** The whole report as a page that needs no other file. */
  html: z.string(),
  /** The run as JUnit XML. */
  junit: z.string(),
  pictures: z.array(drillPictureSchema),
  /** This run beside the prediction and the last run. */
  comparison: z.object({ head: z.array(z.string()), rows: z.array(z.array(z.string())), notes: z.array(z.string()) }),
  /** When the probes of the application were not good, and why. */
  outages: z.object({ head: z.array(z.string()), rows: z.array(z.array(z.string())) }).optional(),
  /** The real incidents during the drill. */
  incidents: z.object({ head: z.array(z.string()), rows: z.array(z.array(z.string())) }).optional(),
  /** What the disks held after a power cut. */
  disks: z
    .object({ head: z.array(z.string()), rows: z.array(z.array(z.string())), notes: z.array(z.string()) })
    .optional(),
  /** The command that repeats the run. */
  again: z.string(),
});
export type RenderedDrillReport = z.infer<typeof drillPageSchema>;

const liveDrillSchema = drillMetricsSchema.pick({ writes: true, errors: true, writeGapMs: true }).extend({
  /** Time since the last acknowledged write. */
  gapMs: z.number(),
  /** The expectations that can be judged before the end, by the figures so far. */
  expectations: z.array(drillExpectationSchema),
  seconds: z.array(secondSchema),
  faults: drillOutcomeSchema.shape.faults,
  /** How long the remaining `wait` steps take. The other steps add to this. */
  waitsLeftMs: z.number(),
  chart: drillPictureSchema,
  probeCharts: z.array(drillPictureSchema),
});
export type LiveDrill = z.infer<typeof liveDrillSchema>;

/** The engine also refuses a drill whose file needs more than the caller's role: see the preview's `role`. */
function rulesOfDrill({ allowCommands = false, folder }: DrillRequest): Pick<CallRules, 'role'> {
  return { role: allowCommands || folder !== undefined ? 'admin' : 'operator' };
}

const ofRun = z.object({ operationId: operationIdSchema });

export const drillCalls = {
  /** The drills that come with Synod, then the saved ones. */
  list: call({ role: 'operator', ...ownData }).output(z.array(libraryDrillSchema)),
  /**
   * Saves a valid drill under the name in its text. Overwrites a saved drill only if `replace` is set, or if the saved
   * text still equals `seen`.
   */
  save: call({ role: 'operator', ...ownData })
    .input(
      drillInputSchema
        .pick({ text: true, source: true })
        .extend({ replace: z.boolean(), seen: drillInputSchema.shape.text.optional() }),
    )
    .output(libraryDrillSchema),
  /** Deletes a saved drill. Its reports stay. */
  delete: call({ role: 'operator', ...ownData })
    .input(z.object({ name: z.string().max(500) }))
    .output(libraryDrillSchema),
  /** Asks the hosts which commands of `run` steps are still in effect, and adds these to the clusters' faults. */
  findCommands: call({ role: 'operator', ...ownData }).output(z.null()),
  grammar: call({ role: 'operator', ...ownData }).output(grammarSchema),
  check: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused', isPreview: true })
    .input(drillInputSchema)
    .output(drillPreviewSchema),
  run: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused', forInput: rulesOfDrill })
    .input(drillRequestSchema)
    .output(operationStartedSchema),
  /** Runs the drill in the simulator. No host is touched. */
  simulate: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused' })
    .input(simulationRequestSchema)
    .output(drillPredictionSchema),
  /** null: the drill's clients are not running. */
  live: call({ role: 'viewer', ...ownData })
    .input(ofRun)
    .output(liveDrillSchema.nullable()),
  /** Newest first. Only the last 100 are kept. */
  reports: call({ role: 'viewer', ...ownData })
    .input(z.object({ clusterId: clusterIdSchema.nullable() }))
    .output(z.array(listedRunSchema)),
  report: call({ role: 'viewer', ...ownData })
    .input(ofRun)
    .output(drillReportSchema),
  page: call({ role: 'viewer', ...ownData })
    .input(ofRun)
    .output(drillPageSchema),
};
