import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { implement } from '@orpc/server';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type IncidentBundle,
  bundleCalls,
  MAX_BUNDLE_PERIOD_MS,
  MAX_PACKED_BUNDLE_BYTES,
  MAX_UNPACKED_BUNDLE_BYTES,
} from '../../../contract/incidents/bundle.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type BundleDeps, gatherBundle } from './gather.ts';

const CHUNK_LENGTH = 64 * 1024;
/** The nesting depth of a sample: attachments, an attachment, its content, its samples. */
const STREAMED_LEVELS = 5;

const os = implement(bundleCalls);

export function bundleHandlers(deps: BundleDeps) {
  return os.router({
    export: os.export.handler(async ({ input }) => {
      const toUnixMs = Math.min(input.toUnixMs, deps.clock());
      if (toUnixMs <= input.fromUnixMs) throw refusal('The period is in the future.', 'Choose an earlier period.');
      if (toUnixMs - input.fromUnixMs > MAX_BUNDLE_PERIOD_MS) throw refusal('A bundle can cover at most 24 hours.');
      const bundle = await gatherBundle(deps, { ...input, toUnixMs });
      const packed = await packBundle(bundle);
      if (packed === null)
        throw refusal(
          `A bundle can hold at most ${formatBytes(MAX_UNPACKED_BUNDLE_BYTES)}, or ${formatBytes(MAX_PACKED_BUNDLE_BYTES)} compressed. This bundle would be larger.`,
        );
      return { base64: packed.toString('base64'), missing: bundle.missing };
    }),
  });
}

function refusal(message: string, nextStep = 'Choose a shorter period.'): FailureError {
  return new FailureError({ kind: 'refused', message, nextStep });
}

/**
 * Compresses a bundle while serializing it, so that its JSON is never in memory as a whole.
 * null: it exceeds one of the size limits.
 */
async function packBundle(bundle: IncidentBundle): Promise<Buffer | null> {
  let unpackedBytes = 0;
  function* chunks() {
    let chunk = '';
    for (const part of jsonChunks(bundle, STREAMED_LEVELS)) {
      unpackedBytes += Buffer.byteLength(part);
      if (unpackedBytes > MAX_UNPACKED_BUNDLE_BYTES) return;
      chunk += part;
      if (chunk.length < CHUNK_LENGTH) continue;
      yield chunk;
      chunk = '';
    }
    yield chunk;
  }
  const gzip = createGzip();
  const [packed] = await Promise.all([buffer(gzip), pipeline(chunks, gzip)]);
  return unpackedBytes > MAX_UNPACKED_BUNDLE_BYTES || packed.length > MAX_PACKED_BUNDLE_BYTES ? null : packed;
}

const isObject = (value: unknown) => typeof value === 'object' && value !== null;

function* jsonChunks(value: unknown, levels: number): Generator<string> {
  if (levels === 0 || !isObject(value) || !Object.values(value).some(isObject)) {
    yield JSON.stringify(value ?? null);
    return;
  }
  const isList = Array.isArray(value);
  let separator = isList ? '[' : '{';
  for (const [key, item] of Object.entries(value)) {
    if (item === undefined && !isList) continue;
    yield isList ? separator : `${separator}${JSON.stringify(key)}:`;
    yield* jsonChunks(item, levels - 1);
    separator = ',';
  }
  yield isList ? ']' : '}';
}
