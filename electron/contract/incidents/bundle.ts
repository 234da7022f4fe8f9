/**
 * A bundle: everything about a period in a cluster's history, as one file of gzipped JSON. The file is untrusted, so
 * the reader limits its size and validates all of it.
 */
import * as z from 'zod';
import { migrateBundle, UNTIL_FIRST_ISSUE } from '../migrations/bundle.ts';
import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import { call, fromHosts } from '../model/call.ts';
import { incidentExplanationSchema } from './causes.ts';
import { downsample } from '../monitoring/downsample.ts';
import { faultPeriodSchema, chartMarkSchema } from '../monitoring/history.ts';
import { clusterPeriodSchema, periodActivitySchema, unixMsSchema, periodJournalSchema } from './incidents.ts';
import { decodeText } from '../basics/text-file.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const BUNDLE_FORMAT = { format: 'synod-incident', version: 1 } as const;
export const MAX_PACKED_BUNDLE_BYTES = 32 << 20;
export const MAX_UNPACKED_BUNDLE_BYTES = 128 << 20;
/** The console recurses into attachments to show them. */
const MAX_BUNDLE_NESTING = 64;
export const MAX_BUNDLE_PERIOD_MS = 24 * 3_600_000;
export const MAX_BUNDLE_EXPLANATIONS = 21;

/** `synod incident open` serves the renderer with this query parameter, and the file at this path. */
export const BUNDLE_PAGE_PARAMETER = 'bundle';
export const BUNDLE_URL_PATH = '/bundle';

const historySchema = z
  .object({
    atUnixMs: z.array(unixMsSchema).max(100_000),
    series: z.record(stringOf('name'), z.array(z.number().nullable())),
  })
  .refine(({ atUnixMs, series }) => Object.values(series).every(({ length }) => length === atUnixMs.length), {
    message: 'each series must have one value for each time',
  });

/** What the console and the hosts have stored about the period. */
export const bundleRecordsSchema = periodActivitySchema.extend({
  history: historySchema,
  marks: z.array(chartMarkSchema).max(10_000).optional(),
  faults: z.array(faultPeriodSchema).max(10_000),
  journal: periodJournalSchema.shape.entries,
});
export type BundleRecords = z.infer<typeof bundleRecordsSchema>;

const incidentBundleSchema = bundleRecordsSchema
  .extend({
    format: z.literal(BUNDLE_FORMAT.format),
    version: z.literal(BUNDLE_FORMAT.version),
    madeAtUnixMs: unixMsSchema,
    fromUnixMs: unixMsSchema,
    toUnixMs: unixMsSchema,
    keyNames: z.boolean(),
    replaceAddresses: z.boolean(),
    /** The first explains the whole period, the others its incidents. */
    explanations: z.array(incidentExplanationSchema).min(1).max(MAX_BUNDLE_EXPLANATIONS),
    /** Versions, plan, and each node's configuration, data folder and recording. They are only shown as text. */
    attachments: z.array(z.object({ name: z.string(), content: z.unknown() })).max(300),
  })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs < toUnixMs, { message: 'the period must start before it ends' })
  .refine(
    ({ explanations, faults }) =>
      [
        ...faults,
        ...explanations.flatMap((one) => [one, one.effect ?? one, ...one.causes.flatMap((cause) => cause.evidence)]),
      ]
        .flatMap(({ fromUnixMs, toUnixMs }) => [fromUnixMs, toUnixMs ?? fromUnixMs])
        .every((time) => unixMsSchema.safeParse(time).success),
    { message: 'a time is out of range' },
  );
export type IncidentBundle = z.infer<typeof incidentBundleSchema>;

const headSchema = z.object({ format: z.literal(BUNDLE_FORMAT.format), version: z.number() });
const FORMAT_MEMBER = new RegExp(String.raw`"format"\s*:\s*"${BUNDLE_FORMAT.format}"`);
const GZIP_FIRST_BYTE = '\x1f';
const NO_BUNDLE = 'The file is not an incident bundle, or it is damaged or incomplete.';

/** Throws an Error that says why the file cannot be opened. */
export async function readBundle(file: Blob): Promise<IncidentBundle> {
  if (file.size > MAX_PACKED_BUNDLE_BYTES)
    throw new Error(`The file exceeds the size limit for bundles, ${formatBytes(MAX_PACKED_BUNDLE_BYTES)}.`);
  const content = await unpacked(file);
  const head = headSchema.safeParse(content);
  if (!head.success) throw new Error(NO_BUNDLE);
  if (head.data.version > BUNDLE_FORMAT.version)
    throw new Error(`The bundle uses format version ${head.data.version}. It requires a newer version of Synod.`);
  if (isDeeperThan(MAX_BUNDLE_NESTING, content))
    throw new Error(
      `The bundle is damaged: its lists and objects are nested more than ${MAX_BUNDLE_NESTING} levels deep.`,
    );
  const parsed = incidentBundleSchema.safeParse(migrateBundle(content), UNTIL_FIRST_ISSUE);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new Error(`The bundle is damaged at "${String(issue?.path[0] ?? 'its times')}": ${issue?.message}.`);
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(levels - 1, inner));
}

async function unpacked(file: Blob): Promise<unknown> {
  let [bytes, text] = [0, ''];
  const isMarked = () => FORMAT_MEMBER.test(text);
  const limited = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, out) {
      bytes += chunk.length;
      // UTF-16 and UTF-32 put zeros between the letters.
      if (!isMarked()) text = text.slice(-100) + new TextDecoder().decode(chunk).replaceAll('\0', '');
      if (bytes > MAX_UNPACKED_BUNDLE_BYTES) out.error();
      else out.enqueue(chunk);
    },
    // Parsed JSON takes many times its size in memory, so another program's file is never parsed.
    flush: (out) => (isMarked() ? undefined : out.error()),
  });
  try {
    // The file may be unpacked already: some programs do that on download, and people do it to read the JSON.
    const isPacked = (await file.slice(0, 1).text()) === GZIP_FIRST_BYTE;
    const json = isPacked ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream();
    return JSON.parse(decodeText(new Uint8Array(await new Response(json.pipeThrough(limited)).arrayBuffer())));
  } catch (cause) {
    const tooLarge = `When unpacked, the file exceeds the size limit for bundles, ${formatBytes(MAX_UNPACKED_BUNDLE_BYTES)}.`;
    throw new Error(bytes > MAX_UNPACKED_BUNDLE_BYTES ? tooLarge : NO_BUNDLE, { cause });
  }
}

/** Like `history.query`, but reads from a bundle instead of the engine. */
export function queryBundleHistory(
  { history }: Pick<IncidentBundle, 'history'>,
  question: { keys: readonly string[]; fromUnixMs: number; toUnixMs: number; maxPoints: number },
) {
  const firstUnixMs = Math.floor(question.fromUnixMs / 1000) * 1000;
  const rows = history.atUnixMs.flatMap((at, row) => (at >= firstUnixMs && at <= question.toUnixMs ? [row] : []));
  const part = (values: readonly (number | null)[] = []) => Float64Array.from(rows, (row) => values[row] ?? Number.NaN);
  const series = new Map(question.keys.map((key) => [key, part(history.series[key])]));
  return downsample({ atUnixMs: part(history.atUnixMs), series }, question.maxPoints);
}

const bundleRequestSchema = clusterPeriodSchema.safeExtend({
  /** Keeps the names of the keys that operators changed, and the prefixes that clients used. */
  keyNames: z.boolean().default(false),
  replaceAddresses: z.boolean().default(false),
});
export type BundleRequest = z.infer<typeof bundleRequestSchema>;

export const bundleCalls = {
  /** Changes nothing on any host. `missing` says what it could not get. */
  export: call({ role: 'operator', ...fromHosts })
    .input(bundleRequestSchema)
    .output(z.object({ base64: z.string(), missing: z.array(z.string()) })),
};
