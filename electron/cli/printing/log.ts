import { type Logger, pino } from 'pino';
import { printableJson } from '../../../cluster-node/shared/basics/printable.ts';
import { errorText } from '../../engine/state/computer/error-text.ts';
import { isTerminal, print } from './output.ts';

/**
 * The engine's log on stderr: plain text at a terminal, otherwise JSON lines. SYNOD_LOG sets the level (default:
 * `warn`) and selects JSON.
 */
export function createEngineLogger(): Logger {
  const asked = process.env['SYNOD_LOG'];
  const options = { level: asked ?? 'warn', base: null };
  if (asked === undefined && isTerminal('stderr'))
    return pino(options, { write: (line) => print(formatLogLine(line), 'stderr') });
  const streamWrite = (line: string) => `${printableJson(line.trimEnd())}\n`;
  return pino({ ...options, hooks: { streamWrite } }, pino.destination({ dest: 2, sync: true }));
}

interface LogLine {
  readonly msg?: string;
  readonly host?: string;
  readonly failure?: unknown;
  readonly err?: { readonly message?: string };
}

/** "synod: db1: agent lost: it said nothing for 10 s" */
export function formatLogLine(line: string): string {
  const { msg, host, err, failure } = JSON.parse(line) as LogLine;
  const why = err ? errorText(err) : typeof failure === 'string' ? failure : undefined;
  return ['synod', host, msg, why].filter((part) => part !== undefined).join(': ');
}
