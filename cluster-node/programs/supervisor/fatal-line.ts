/** What a node's log says about an exit, beyond its code or signal. */
import * as z from 'zod';
import { exitReasonOf } from '../../shared/contract/common/exit-codes.ts';
import { lastErrorSchema, toErrorLine } from '../../shared/contract/common/last-error.ts';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { systemErrorSchema } from '../../shared/contract/common/system-error.ts';
import { type NodeExitDetails, nodeExitDetailsSchema } from '../../shared/contract/common/error-kinds.ts';

/** The line that a node logs when it exits with an error. */
const fatalLogLineSchema = z.object({
  exitCode: z.number(),
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
});
export type FatalLogLine = z.infer<typeof fatalLogLineSchema>;

const supervisorLineSchema = z.object({ exit: nodeExitDetailsSchema });

/** null: neither the node nor its supervisor reports an exit in this line. */
export function exitInLogLine(line: string): NodeExitDetails | null {
  const own = tryParseJson(fatalLogLineSchema, line);
  if (own === null) return tryParseJson(supervisorLineSchema, line)?.exit ?? null;
  const { exitCode: code, ...errors } = own;
  return { exitReason: exitReasonOf({ code, signal: null }), ...errors };
}

const STACK_FRAME = /^\s*(\d+: (0x)?[\da-f]+ |#\d+ +0x|at \S|-{3,} )/;
const FATAL_LINES = 2;

/**
 * The signal or status of a process, and the last lines that it printed before any stack trace. `lines`: the end of its
 * log. Only the runtime and systemd print plain text there, and only what follows the node's last own line counts.
 */
export function describeFatalOutput(status: string, lines: readonly string[]): string {
  const plain = lines
    .slice(lines.findLastIndex((line) => line.startsWith('{')) + 1)
    .flatMap((line) => line.split('\n'));
  const traceAt = plain.findIndex((line) => STACK_FRAME.test(line));
  const sentences = (traceAt < 0 ? plain : plain.slice(0, traceAt))
    .map((line) => line.replace(/^(\S+\.service: |#? +)/, ''))
    // The others are frames, tables and addresses.
    .filter((line) => /^[\w/]/.test(line));
  return toErrorLine([status, sentences.slice(-FATAL_LINES).join('; ')].filter(Boolean).join(': '));
}
