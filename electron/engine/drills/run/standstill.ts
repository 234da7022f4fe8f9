/** Notices that the console did not run, as in a closed laptop. Its clients and probes saw nothing of that time. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { Ended } from '../file/verdict.ts';

/** Well above the pauses of a busy computer. */
const STANDSTILL_MS = 10_000;

/** Returns a check to call several times a second. It uses the wall clock, because the monotonic one may stop during sleep. */
export function watchForStandstill(clock: () => number = Date.now): () => Ended | null {
  let lastUnixMs = clock();
  return () => {
    const pauseMs = clock() - lastUnixMs;
    lastUnixMs += pauseMs;
    if (pauseMs < STANDSTILL_MS) return null;
    return new Ended(
      'aborted',
      `the console was stalled for ${formatDuration(pauseMs)}, so it measured nothing during that time. Keep its computer awake, and run the drill again`,
    );
  };
}
