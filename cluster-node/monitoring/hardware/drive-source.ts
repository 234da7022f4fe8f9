/** Where a node gets SMART from. Only root can read it. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import {
  DRIVE_POLL_INTERVAL_MS,
  DRIVES_FILE_VARIABLE,
  type DriveReading,
  driveReadingSchema,
} from '../../shared/contract/host/host-report.ts';
import { hasSmartctl, NO_SMARTCTL_MESSAGE } from './smart-reader.ts';

export interface SmartDataSource {
  readonly kind: 'timer' | 'self';
  readonly everyMs: number;
  readonly read: () => Promise<DriveReading>;
}

const FILE_INTERVAL_MS = 5000;
const CHILD_LIMITS = { timeout: 180_000, killSignal: 'SIGKILL', maxBuffer: 4 << 20 } as const;

/** null: this node has no source of SMART data. */
export function findSmartDataSource(): SmartDataSource | null {
  const path = process.env[DRIVES_FILE_VARIABLE];
  if (path) return { kind: 'timer', everyMs: FILE_INTERVAL_MS, read: () => readFile(path, 'utf8').then(readingIn) };
  return process.getuid?.() === 0 ? { kind: 'self', everyMs: DRIVE_POLL_INTERVAL_MS, read: readInChild } : null;
}

/** Each fork pauses a large node, so one child asks all the drives. */
async function readInChild(): Promise<DriveReading> {
  if (!(await hasSmartctl())) return { found: [], unknown: NO_SMARTCTL_MESSAGE, atUnixMs: Date.now() };
  const { stdout } = await promisify(execFile)(process.execPath, [process.argv[1] ?? '', 'drives'], CHILD_LIMITS);
  return readingIn(stdout);
}

function readingIn(text: string): DriveReading {
  return driveReadingSchema.parse(JSON.parse(text));
}
