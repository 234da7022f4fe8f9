/** Reads from a flight record when its node had every acknowledged write (server/clients/caught-up.ts). */
import type { DiskSurvey } from '../../../shared/contract/cluster/salvage.ts';
import { stampNow } from '../../../monitoring/recorder/format.ts';
import { type Line, RecordFiles, sampleIn } from '../../../monitoring/recorder/record-files.ts';

type Times = DiskSurvey['caughtUp'];

/** The limit for each track. Older times date a log that ends early. */
const TIMES_AT_MOST = 600;

/** Empty for the records of earlier releases, which only say that the node followed a leader. */
export async function caughtUpTimes(dataDir: string, generation: number, now = stampNow()): Promise<Times> {
  const tracks = ['seconds', 'tens'] as const;
  const lines = await Promise.all(
    tracks.map((track) => new RecordFiles(dataDir, { now }).linesAfter(track, 0).catch(() => [])),
  );
  return lines.flatMap((track) => newestIn(track, generation)).sort((a, b) => b.atUnixMs - a.atUnixMs);
}

function newestIn(lines: readonly Line[], generation: number): Times {
  const found: Times = [];
  for (const line of lines.toReversed()) {
    const sample = sampleIn(line);
    if (sample?.generation !== generation || sample.caughtUpAtUnixMs === null) continue;
    const { caughtUpAtUnixMs, decidedUpTo } = sample;
    if (decidedUpTo === null || decidedUpTo === found.at(-1)?.decidedUpTo) continue;
    // Either the clock or the uptime may have been wrong. A time that is too early is still true.
    const aheadMs = Math.max(0, line.stamp.unixMs - line.atUnixMs);
    if (found.push({ atUnixMs: caughtUpAtUnixMs - aheadMs, decidedUpTo }) === TIMES_AT_MOST) break;
  }
  return found;
}
