/** A page of a node's flight record. It comes from the files, so the node need not run. */
import { uptime } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { exitFileBeside, readExitFile } from '../../monitoring/recorder/exit-log.ts';
import { MAX_AGENT_LINE_BYTES } from '../../shared/contract/calls/agent.ts';
import type {
  RecordedPeriod,
  FlightRecordPage,
  FlightRecordRequest,
  FlightRecordSummary,
  NodeRunEnd,
} from '../../shared/contract/calls/recording.ts';
import { readDiskErrorExits } from '../../monitoring/recorder/disk-exits.ts';
import { RecorderFileCache } from '../../monitoring/recorder/file-cache.ts';
import { recorderFolder } from '../../monitoring/recorder/format.ts';
import { readLastNodeRunEnd, withExitSignal } from '../../monitoring/recorder/last-run.ts';
import { readFlightRecord } from '../../monitoring/recorder/read.ts';
import { FlightRecordFiles } from '../../monitoring/recorder/record-files.ts';
import { summarizeFlightRecord } from '../../monitoring/recorder/survey.ts';
import { KeyedQueue, withTimeout } from '../../server/process/bounded.ts';
import { readProcessStat } from '../supervisor/process-identity.ts';
import { type ExitLogEntry, errorExitsInLog, withExitReasons } from './logged-exits.ts';
import type { NodeFolder } from './node-folders.ts';
import { nodeServiceOf } from './service.ts';

/** A character of a sample takes one byte, and any other character at most three. */
const PAGE_LENGTH = MAX_AGENT_LINE_BYTES / 4;
/** Maximum number of process exits per page, newest first, whose reasons are looked up in the node's logs. */
const SEARCHED_ENDS = 4;
const SEARCHED_LINES = 300;
/** The flight record matters more than the logs, which may be on a hanging disk. */
const SEARCH_MS = 2000;
/** If a node ran again this soon after a stop, no start failed in between, so its logs need not be searched. */
const PLAIN_RESTART_MS = 2000;

const RECENT_MS = 3_600_000;

/** One read of a node at a time, so that a disk that hangs holds one thread of the pool and not all. */
const reads = new KeyedQueue();

/** A record's cache is released after this long without a request. */
const CACHE_MS = 30_000;
const caches = new Map<string, { readonly cache: RecorderFileCache; readonly expiry: NodeJS.Timeout }>();

/** V8 flags that keep the agent small. Without them, garbage from reads and the optimizer use much of the host's memory. */
const SMALL_HEAP = ['--semi-space-growth-factor=1', '--heap-growing-percent=30', '--optimize-for-size', '--no-opt'];

function cacheOf({ dataDir }: NodeFolder): RecorderFileCache {
  if (caches.size === 0) for (const flag of SMALL_HEAP) setFlagsFromString(flag);
  const entry = caches.get(dataDir) ?? {
    cache: new RecorderFileCache(recorderFolder(dataDir)),
    expiry: setTimeout(() => caches.delete(dataDir), CACHE_MS).unref(),
  };
  caches.set(dataDir, entry);
  entry.expiry.refresh();
  return entry.cache;
}

export function readFlightRecordSummary(folder: NodeFolder, period: RecordedPeriod): Promise<FlightRecordSummary> {
  return reads.run(folder.nodeId, async () => {
    const files = new FlightRecordFiles(folder.dataDir, { cache: cacheOf(folder) });
    const survey = await summarizeFlightRecord(files, period);
    const { state, pid } = await nodeServiceOf(folder).state();
    const endUnixMs = await files.endOf('seconds');
    // A node without a process is known to have been down since its last sample.
    if (state !== 'unknown' && pid === null && endUnixMs > 0)
      survey.recorded.push({ fromUnixMs: endUnixMs, toUnixMs: Date.now() });
    return survey;
  });
}

export function readFlightRecordPage(folder: NodeFolder, request: FlightRecordRequest): Promise<FlightRecordPage> {
  return reads.run(folder.nodeId, () => readPage(folder, request));
}

async function readPage(folder: NodeFolder, request: FlightRecordRequest): Promise<FlightRecordPage> {
  const page = await readFlightRecord(folder.dataDir, request, { pageLength: PAGE_LENGTH, cache: cacheOf(folder) });
  const searched = new Set(page.events.filter((event) => event.lastRun).slice(-SEARCHED_ENDS));
  // An old period that later samples follow does not need to know how the newest run ended.
  const isOld =
    page.samples.some(([atUnixMs]) => atUnixMs > request.toUnixMs) && Date.now() - request.toUnixMs > RECENT_MS;
  const [events, ended] = await Promise.all([
    Promise.all(
      page.events.map(async (event) =>
        event.lastRun && searched.has(event)
          ? { ...event, lastRun: await withLog(folder, event.lastRun, { atUnixMs: event.atUnixMs, known: [] }) }
          : event,
      ),
    ),
    page.nextUnixMs !== null || isOld ? null : endOfNewestRun(folder),
  ]);
  return { ...page, events, lastRun: ended };
}

/** null: the run's process is still alive, or the flight record does not say. */
async function endOfNewestRun(folder: NodeFolder): Promise<NodeRunEnd | null> {
  const { state, pid, exitReason, systemError, lastError } = await nodeServiceOf(folder).state();
  const lastRun = state === 'unknown' ? null : await readLastNodeRunEnd(folder.dataDir);
  // A process that is younger than the last line is a new run that has not recorded its start yet.
  const hasEnded = lastRun !== null && (pid === null || ageMs(pid) < lastRun.agoMs);
  if (!hasEnded) return null;
  const atUnixMs = Date.now();
  const end = withExitSignal(lastRun, await readExitFile(exitFileBeside(folder.downtimePath)), atUnixMs);
  return withLog(folder, end, {
    atUnixMs,
    known: exitReason ? [{ exitReason, systemError, lastError, atUnixMs }] : [],
  });
}

/** `known`: exits that the service manager reports. */
async function withLog(
  folder: NodeFolder,
  end: NodeRunEnd,
  { atUnixMs, known }: { readonly atUnixMs: number; readonly known: readonly ExitLogEntry[] },
): Promise<NodeRunEnd> {
  if (end.way === 'stopped' && end.agoMs < PLAIN_RESTART_MS && known.length === 0) return end;
  const from = { kind: 'time', unixMs: Math.max(0, Math.floor(atUnixMs - end.agoMs)) } as const;
  const noted = withTimeout(readDiskErrorExits(folder.diskExitsPath), SEARCH_MS, null);
  const read = nodeServiceOf(folder).logPage({ from, take: 'after', lines: SEARCHED_LINES });
  const page = await withTimeout(read, SEARCH_MS, null).catch(() => null);
  const bootUnixMs = Date.now() - uptime() * 1000;
  const exits = [...((await noted) ?? []), ...errorExitsInLog(page?.entries ?? [])].sort(
    (a, b) => a.atUnixMs - b.atUnixMs,
  );
  return withExitReasons(end, [...exits, ...known], { atUnixMs, bootUnixMs });
}

/** Field 22 of proc_pid_stat(5) is the start, in hundredths of a second since boot. NaN: unknown. */
function ageMs(pid: number): number {
  return uptime() * 1000 - Number(readProcessStat(pid)?.startTime) * 10;
}
