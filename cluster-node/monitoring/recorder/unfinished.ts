/** Finds the lines that the previous run had not yet combined into coarser tiers or saved as blocks. */
import { MINUTES_BEFORE } from './detail-keeper.ts';
import { detailTracks, STEP_MS } from './format.ts';
import type { Line, RecordFiles } from './record-files.ts';

/** Oldest first. Throws the system's error. */
export async function uncombinedSamples(files: RecordFiles) {
  // Earlier releases have no minutes and hours. Reading days of their samples would delay the node's start.
  const previousHour = Math.floor((await files.endOf('seconds')) / STEP_MS.hours) - 1;
  let afterUnixMs = Math.max(await files.endOf('hours'), previousHour * STEP_MS.hours);
  const found: { tier: 'minutes' | 'tens' | 'seconds'; line: Line }[] = [];
  for (const tier of ['minutes', 'tens', 'seconds'] as const)
    for (const line of await files.linesAfter(tier, afterUnixMs + STEP_MS.seconds / 2)) {
      found.push({ tier, line });
      afterUnixMs = line.atUnixMs;
    }
  return found;
}

/** The last minutes of the previous run, oldest first. Throws the system's error. */
export async function unsavedMinutes(files: RecordFiles): Promise<Line[][]> {
  const minuteOf = (atUnixMs: number) => Math.floor((atUnixMs - STEP_MS.seconds) / STEP_MS.minutes);
  let afterUnixMs = (minuteOf(await files.endOf('seconds')) - MINUTES_BEFORE) * STEP_MS.minutes + STEP_MS.seconds - 1;
  for (const track of detailTracks) afterUnixMs = Math.max(afterUnixMs, await files.endOf(track));
  let lines: Line[] = [];
  for (const track of ['seconds', 'traffic', 'events'] as const)
    lines = lines.concat(await files.linesAfter(track, afterUnixMs));
  lines.sort((a, b) => a.atUnixMs - b.atUnixMs);
  return [...Map.groupBy(lines, ({ atUnixMs }) => minuteOf(atUnixMs)).values()];
}
