/** The `load` of a drill file: calls at a fixed rate. Every second call is a write. */
import { formatBytes, formatDistinctByteSizes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { parseSizeInput } from '../../../contract/basics/quantities.ts';
import type { DrillFileSection } from './entries.ts';
import { DRILL_RECOVERY_TIMEOUT_MS } from './actions.ts';

export const MAX_LOAD_RATE = 5000;
const MAX_VALUE_BYTES = 1 << 20;
/** Bounds memory use: during a stall, the console holds the values of all waiting calls. */
const MAX_BYTES_A_SECOND = 32 << 20;
/** A generous estimate of a version's size, excluding its value. */
const VERSION_BYTES = 256;
/** The free space that is assumed for a node that reports no quota. */
const ASSUMED_ROOM_BYTES = 512 << 20;

export const drillLoadKeys = ['rate', 'value size'] as const;

export interface DrillLoad {
  /** Calls a second. */
  readonly rate: number;
  readonly valueBytes: number;
  /** The load ends after this time, even if the drill still waits for something. */
  readonly lastsMs: number;
}

export function readDrillLoad(file: DrillFileSection, budgetMs: number): DrillLoad | null {
  const given = file.map('load', drillLoadKeys);
  if (given === null) return null;
  const rate = given.count('rate', 1, MAX_LOAD_RATE);
  const valueBytes = given.has('value size') ? parseSizeInput(given.text('value size'), { max: MAX_VALUE_BYTES }) : 100;
  if (typeof valueBytes !== 'number')
    return given.refuse('value size', `"value size" must be a size; ${valueBytes.message}.`);
  if (rate * valueBytes > MAX_BYTES_A_SECOND)
    given.refuse('rate', `"rate" times "value size" must be at most ${formatBytes(MAX_BYTES_A_SECOND)}.`);
  return { rate, valueBytes, lastsMs: budgetMs + DRILL_RECOVERY_TIMEOUT_MS };
}

/**
 * Refuses a load that could use too much of the quota. The history keeps every write, and a full quota would also stop
 * the operator's clients. null: there is room.
 */
export function quotaShortfall(
  { rate, valueBytes, lastsMs }: DrillLoad,
  stores: readonly { bytes: number; quotaBytes: number | null }[],
): string | null {
  const rooms = stores.flatMap(({ bytes, quotaBytes }) => (quotaBytes ? Math.max(0, quotaBytes - bytes) : []));
  const allowedBytes = (rooms.length === 0 ? ASSUMED_ROOM_BYTES : Math.min(...rooms)) / 2;
  const bytes = (rate / 2) * (valueBytes + VERSION_BYTES) * (lastsMs / 1000);
  if (bytes <= allowedBytes) return null;
  const [added, allowed] = formatDistinctByteSizes(bytes, allowedBytes);
  return `The load could add ${added} to the history, but a drill may use only ${allowed} on this cluster: lower "rate", "value size" or "budget".`;
}
