/** Parses a line of a node's log for display. */
import * as z from 'zod';
import { formatBallot } from '../../electron/contract/model/model.ts';

export interface NodeLogLine {
  readonly message: string;
  /** The other fields, without those that every line repeats. */
  readonly fields: readonly (readonly [string, string])[];
}

const ballots = new Set(['ballot', 'promised', 'leaderBallot']);
const repeated = new Set(['level', 'time', 'msg', 'nodeId', 'node', 'pid', 'hostname', 'sequence']);

const recordSchema = z.looseObject({ level: z.literal([10, 20, 30, 40, 50, 60]), msg: z.string().default('') });

/** null: not a record of the node's logger. Such lines are shown unchanged. */
export function parseNodeLogLine(raw: string): NodeLogLine | null {
  const record = recordOf(raw);
  if (record === null) return null;
  const fields = Object.entries(record)
    .filter(([name, value]) => !repeated.has(name) && value !== null)
    .map(([name, value]): [string, string] => [name, inWords(name, value)]);
  return { message: record.msg, fields };
}

function recordOf(raw: string): z.infer<typeof recordSchema> | null {
  if (!raw.startsWith('{')) return null;
  try {
    return recordSchema.safeParse(JSON.parse(raw)).data ?? null;
  } catch {
    return null;
  }
}

const errorSchema = z.object({ message: z.string() });

function inWords(name: string, value: unknown): string {
  if (ballots.has(name) && typeof value === 'number') return formatBallot(value);
  // Without the stack, which the raw line shows.
  const error = errorSchema.safeParse(value);
  if (error.success) return error.data.message;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
