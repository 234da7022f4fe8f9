/** Reads the attachments of a bundle. Bundles are exported during incidents, when a host may take minutes to respond. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { failureOf } from '../../state/failures/failure.ts';

const MAX_WAIT_MS = 60_000;

/** An attachment that fails or takes too long is listed in `missing`. */
export async function readAttachments(wanted: ReadonlyMap<string, () => Promise<unknown>>) {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => late.reject(new Error(`It could not be read within ${formatDuration(MAX_WAIT_MS)}.`)),
    MAX_WAIT_MS,
  );
  const missing: string[] = [];
  const found = await Promise.all(
    [...wanted].map(async ([name, read]) => {
      try {
        return [{ name, content: await Promise.race([read(), late.promise]) }];
      } catch (error) {
        missing.push(`${name}: ${failureOf(error).message}`);
        return [];
      }
    }),
  );
  clearTimeout(timer);
  return { attachments: found.flat(), missing: missing.sort() };
}
