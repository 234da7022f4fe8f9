import { implement } from '@orpc/server';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { bundleCalls, LONGEST_BUNDLE_MS, MAX_PACKED_BYTES, MAX_UNPACKED_BYTES } from '../../../contract/bundle.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type BundleParts, gatherBundle } from './gather.ts';
import { packBundle } from './packing.ts';

const os = implement(bundleCalls);

export function bundleHandlers(parts: BundleParts) {
  return os.router({
    export: os.export.handler(async ({ input }) => {
      const toUnixMs = Math.min(input.toUnixMs, parts.clock());
      if (toUnixMs <= input.fromUnixMs) throw refusal('The period is in the future.', 'Choose an earlier period.');
      if (toUnixMs - input.fromUnixMs > LONGEST_BUNDLE_MS) throw refusal('A bundle can cover at most 24 hours.');
      const bundle = await gatherBundle(parts, { ...input, toUnixMs });
      const packed = await packBundle(bundle);
      if (packed === null)
        throw refusal(
          `A bundle can hold at most ${formatBytes(MAX_UNPACKED_BYTES)}, or ${formatBytes(MAX_PACKED_BYTES)} compressed. This bundle would be larger.`,
        );
      return { base64: packed.toString('base64'), missing: bundle.missing };
    }),
  });
}

function refusal(message: string, nextStep = 'Choose a shorter period.'): FailureError {
  return new FailureError({ kind: 'refused', message, nextStep });
}
