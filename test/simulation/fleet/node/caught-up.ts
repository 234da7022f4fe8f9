/** The one thing that a recovery reads in a node's flight record: when the node had every acknowledged write. */
import type { SalvageSurvey } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { type Files, textAt } from './machine.ts';

type Time = SalvageSurvey['caughtUp'][number];

/** The record stays in place when the rest of a data folder is set aside. */
const pathOf = (dataDir: string) => `${dataDir}/recorder/caught-up`;

export function noteCaughtUp(files: Files, dataDir: string, time: Time & { readonly generation: number }): void {
  const path = pathOf(dataDir);
  files.write(path, `${time.generation} ${time.atUnixMs} ${time.decidedUpTo}\n${textAt(files, path) ?? ''}`);
}

/** Newest first. */
export function caughtUpTimes(files: Files, dataDir: string, generation: number): Time[] {
  const times: Time[] = [];
  for (const line of (textAt(files, pathOf(dataDir)) ?? '').split('\n')) {
    const [of, atUnixMs = 0, decidedUpTo = 0] = line.split(' ').map(Number);
    if (of === generation && decidedUpTo !== times.at(-1)?.decidedUpTo) times.push({ atUnixMs, decidedUpTo });
  }
  return times;
}
