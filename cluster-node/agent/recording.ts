/** A page of a node's flight record. It comes from the files, so the node need not run. */
import { MAX_AGENT_LINE_BYTES } from '../contract/agent.ts';
import type { RecordingPage, RecordingRequest } from '../contract/recording.ts';
import { readLastRun } from '../recorder/last-run.ts';
import { readRecording } from '../recorder/read.ts';
import type { NodeFolder } from './node-folders.ts';
import { serviceOf } from './service.ts';

/** A character takes at most three bytes. */
const PAGE_LENGTH = MAX_AGENT_LINE_BYTES / 4;

export async function recordingPage(folder: NodeFolder, request: RecordingRequest): Promise<RecordingPage> {
  const page = await readRecording(folder.dataDir, request, { pageLength: PAGE_LENGTH });
  if (page.nextUnixMs !== null) return { ...page, lastRun: null };
  const { state, pid } = await serviceOf(folder).state();
  const isGone = pid === null && state !== 'unknown';
  return { ...page, lastRun: isGone ? await readLastRun(folder.dataDir) : null };
}
