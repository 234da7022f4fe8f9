/** A page of a node's flight record. It comes from the files, so the node need not run. */
import { uptime } from 'node:os';
import { MAX_AGENT_LINE_BYTES } from '../contract/agent.ts';
import type { RecordingPage, RecordingRequest } from '../contract/recording.ts';
import { readProc } from '../metrics/read-proc.ts';
import { readLastRun } from '../recorder/last-run.ts';
import { readRecording } from '../recorder/read.ts';
import { KeyedQueue } from './bounded.ts';
import type { NodeFolder } from './node-folders.ts';
import { serviceOf } from './service.ts';

/** A character takes at most three bytes. */
const PAGE_LENGTH = MAX_AGENT_LINE_BYTES / 4;

/** One read of a node at a time, so that a disk that hangs holds one thread of the pool and not all. */
const reads = new KeyedQueue();

export function recordingPage(folder: NodeFolder, request: RecordingRequest): Promise<RecordingPage> {
  return reads.run(folder.nodeId, () => readPage(folder, request));
}

async function readPage(folder: NodeFolder, request: RecordingRequest): Promise<RecordingPage> {
  const page = await readRecording(folder.dataDir, request, { pageLength: PAGE_LENGTH });
  if (page.nextUnixMs !== null) return { ...page, lastRun: null };
  const { state, pid } = await serviceOf(folder).state();
  const lastRun = state === 'unknown' ? null : await readLastRun(folder.dataDir);
  // A process that is younger than the last line is a new run that has not recorded its start yet.
  const hasEnded = lastRun !== null && (pid === null || ageMs(pid) < lastRun.agoMs);
  return { ...page, lastRun: hasEnded ? lastRun : null };
}

/** Field 22 of proc_pid_stat(5) is the start, in hundredths of a second since boot. NaN: unknown. */
function ageMs(pid: number): number {
  const stat = readProc(`${pid}/stat`);
  return uptime() * 1000 - Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]) * 10;
}
