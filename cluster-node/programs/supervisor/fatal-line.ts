/** The line that a node logs when it exits with an error. It carries the system error, which the exit code cannot. */
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { systemErrorSchema } from '../../shared/contract/common/system-error.ts';

const fatalLogLineSchema = z.object({ exitCode: z.number(), systemError: systemErrorSchema });
export type FatalLogLine = z.infer<typeof fatalLogLineSchema>;

/** null: the line is not a fatal error line. */
export function parseFatalLogLine(line: string): FatalLogLine | null {
  return tryParseJson(fatalLogLineSchema, line);
}
