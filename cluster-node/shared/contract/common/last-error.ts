/**
 * An error as it was seen, such as "EIO: i/o error, write '/srv/data/wal'". Every reader shows it, whether or not a cause
 * is known, and no code interprets it. It holds no key, value or secret. A name that a client chose is in double quotes.
 */
import * as z from 'zod';
import { stringOf } from './string-kinds.ts';
import { systemErrorOf } from './system-error.ts';
import { formatList } from './wording.ts';

const MAX_LENGTH = 300;
const MAX_LAST_ERRORS = 4;

/** Makes one bounded line of any text. It drops whole words, because a bundle cannot redact half of an address. */
export function toErrorLine(text: string): string {
  const line = text.replaceAll(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ').trim();
  return line.length <= MAX_LENGTH ? line : `${line.slice(0, MAX_LENGTH - 1).replace(/ \S*$/, ' ')}…`;
}

/** The words of the system error behind `error`. `place` is added if it names no path or address. undefined: there is none. */
export function systemErrorLineOf(error: unknown, place?: string): string | undefined {
  const found = systemErrorOf(error);
  if (found === undefined) return undefined;
  const { message, code, cause } = error as NodeJS.ErrnoException;
  if (code !== found.code) return systemErrorLineOf(cause, place);
  const where = found.path ?? found.address ?? place;
  const line = message.includes(code) ? message : `${code}: ${message}`;
  return toErrorLine(where === undefined || line.includes(where) ? line : `${line} (${where})`);
}

const lineSchema = stringOf('errorText').overwrite(toErrorLine);
export const lastErrorSchema = lineSchema.optional().catch(undefined);

/** `nodes`: the names of the nodes that it is about. Empty: the cluster. */
const locatedErrorSchema = z.object({ nodes: z.array(stringOf('name')).readonly(), text: lineSchema });
export type LocatedError = z.infer<typeof locatedErrorSchema>;
export const lastErrorsSchema = z.array(locatedErrorSchema).readonly().optional().catch(undefined);

/** A record that has errors. */
export interface WithLastErrors {
  readonly lastErrors?: readonly LocatedError[] | undefined;
}

/** Joins equal errors. Of too many, it keeps the first ones and the last. Empty: there are none. */
export function withLastErrors(...lists: WithLastErrors['lastErrors'][]): WithLastErrors {
  const byText = Map.groupBy(
    lists.flatMap((list) => list ?? []),
    ({ text }) => toErrorLine(text),
  );
  const joined = [...byText].map(([text, same]) => ({ nodes: [...new Set(same.flatMap(({ nodes }) => nodes))], text }));
  // One observer may know only the signal, and another also the line that follows it.
  const all = joined.filter(
    ({ nodes, text }) =>
      !joined.some((other) => other.text.startsWith(`${text}: `) && nodes.every((node) => other.nodes.includes(node))),
  );
  all.splice(MAX_LAST_ERRORS - 1, all.length - MAX_LAST_ERRORS);
  return all.length === 0 ? {} : { lastErrors: all };
}

/** "Last error of node-1 and node-2" */
export const labelOfLastError = ({ nodes }: LocatedError) =>
  nodes.length === 0 ? 'Last error' : `Last error of ${formatList(nodes)}`;

export function lastErrorLines({ lastErrors = [] }: WithLastErrors): string[] {
  return lastErrors.map((error) => `${labelOfLastError(error)}: ${error.text}`);
}
