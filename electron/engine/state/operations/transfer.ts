/** Reports the progress of a transfer: "34 MiB of 121 MiB, 8 MiB/s, 11 s left". */

import { formatBytes, formatTimeLeft } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { StepProgressReporter } from './operations.ts';

export interface TransferProgress {
  readonly sentBytes: number;
  /** null: unknown. */
  readonly totalBytes: number | null;
  /** The total is an estimate. It is not shown once more bytes than that have arrived. */
  readonly isAbout?: boolean;
}

/** How long the rate is not shown, because it still varies a lot. */
const SETTLED_MS = 1000;
/** The rate is averaged over about this period, so that it follows changes in link speed. */
const RECENT_MS = 20_000;

/**
 * Returns a function to call whenever bytes arrive. Bytes from an earlier, interrupted transfer do not count for the
 * rate.
 */
export function createTransferReporter(
  report: StepProgressReporter,
  nowMs = () => performance.now(),
): (seen: TransferProgress) => void {
  const marks: { readonly atMs: number; readonly sentBytes: number }[] = [];
  return ({ sentBytes, totalBytes: total, isAbout = false }) => {
    const totalBytes = isAbout && total !== null && total < sentBytes ? null : total;
    const now = { atMs: nowMs(), sentBytes };
    if (sentBytes < (marks.at(-1)?.sentBytes ?? 0)) marks.length = 0;
    if (now.atMs - (marks.at(-1)?.atMs ?? -Infinity) >= SETTLED_MS) marks.push(now);
    while (now.atMs - (marks[1]?.atMs ?? Infinity) >= RECENT_MS) marks.shift();
    const [first = now] = marks;
    const elapsedMs = now.atMs - first.atMs;
    const bytesPerSecond = elapsedMs < SETTLED_MS ? 0 : ((sentBytes - first.sentBytes) / elapsedMs) * 1000;
    const ofAll = totalBytes === null ? '' : ` of ${isAbout ? 'about ' : ''}${formatBytes(totalBytes)}`;
    const parts = [`${formatBytes(sentBytes)}${ofAll}`];
    if (bytesPerSecond > 0) {
      parts.push(`${formatBytes(bytesPerSecond)}/s`);
      if (totalBytes !== null) parts.push(formatTimeLeft((totalBytes - sentBytes) / bytesPerSecond));
    }
    report.progress(totalBytes === null || totalBytes === 0 ? 0 : sentBytes / totalBytes, parts.join(', '));
  };
}
