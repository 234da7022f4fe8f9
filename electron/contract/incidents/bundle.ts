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
import { JsonOutline } from '../basics/json-outline.ts';
import { decodeText, utf8ConverterFor } from '../basics/text-file.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const BUNDLE_FORMAT = { format: 'synod-incident', version: 1 } as const;
export const MAX_PACKED_BUNDLE_BYTES = 32 << 20;
export const MAX_UNPACKED_BUNDLE_BYTES = 128 << 20;
/** The console recurses into attachments to show them. */
const MAX_BUNDLE_NESTING = 64;
/** Only a bundle's history and attachments are large. Its other records have far fewer values than this. */
const MAX_BUNDLE_RECORD_VALUES = 2_000_000;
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
  const content = await parseContent(file);
  const head = headSchema.safeParse(content);
  if (!head.success) throw new Error(NO_BUNDLE);
  if (head.data.version > BUNDLE_FORMAT.version)
    throw new Error(`The bundle uses format version ${head.data.version}. It requires a newer version of Synod.`);
  const parsed = incidentBundleSchema.safeParse(migrateBundle(content), UNTIL_FIRST_ISSUE);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new Error(`The bundle is damaged at "${String(issue?.path[0] ?? 'its times')}": ${issue?.message}.`);
}

/** Its message is for the user, unlike those of the decompression and the parser. */
class BundleRefusal extends Error {}

async function parseContent(file: Blob): Promise<unknown> {
  try {
    return JSON.parse(await readBundleText(file));
  } catch (cause) {
    throw cause instanceof BundleRefusal ? cause : new Error(NO_BUNDLE, { cause });
  }
}

/** Parsed JSON takes many times its size in memory, so text that cannot be a bundle is refused as it is unpacked. */
async function readBundleText(file: Blob): Promise<string> {
  // The file may be unpacked already: some programs do that on download, and people do it to read the JSON.
  const isPacked = (await file.slice(0, 1).text()) === GZIP_FIRST_BYTE;
  const json = isPacked ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream();
  // Only the part that is written takes memory.
  const bytes = new Uint8Array(isPacked ? MAX_UNPACKED_BUNDLE_BYTES : file.size);
  const outline = new JsonOutline(['history', 'attachments']);
  let [length, recent, isMarked] = [0, '', false];
  let toUtf8: ((chunk: Uint8Array) => Uint8Array) | undefined;
  const write = (chunk: Uint8Array) => {
    if (length + chunk.length > bytes.length)
      throw new BundleRefusal(
        `When unpacked, the file exceeds the size limit for bundles, ${formatBytes(MAX_UNPACKED_BUNDLE_BYTES)}.`,
      );
    bytes.set(chunk, length);
    length += chunk.length;
    const text = (toUtf8 ??= utf8ConverterFor(chunk))(chunk);
    if (!isMarked) isMarked = FORMAT_MEMBER.test((recent = recent.slice(-100) + new TextDecoder().decode(text)));
    outline.add(text);
    if (outline.values > MAX_BUNDLE_RECORD_VALUES) throw new BundleRefusal(NO_BUNDLE);
  };
  await json.pipeTo(new WritableStream({ write }));
  if (!isMarked || outline.depth !== 0) throw new BundleRefusal(NO_BUNDLE);
  if (outline.maxDepth > MAX_BUNDLE_NESTING)
    throw new BundleRefusal(
      `The bundle is damaged: its lists and objects are nested more than ${MAX_BUNDLE_NESTING} levels deep.`,
    );
  return decodeText(bytes.subarray(0, length));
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
