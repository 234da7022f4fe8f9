/** Options that many commands share, parsers for values, and the rules for all options. */
import { type Command, InvalidArgumentError } from 'commander';
import type * as z from 'zod';
import { parseSshFingerprint } from '../../contract/basics/fingerprint.ts';
import { type Period, historyRangeNotice } from '../../contract/basics/period.ts';
import { type QuantityBounds, parseDurationInput, type ParseFailure } from '../../contract/basics/quantities.ts';
import { parsePeriodEnd, parseTimeInput } from '../../shared/times.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';

export const clusterOption = { '--cluster <cluster>': 'cluster to use; optional if there is only one cluster' };
export const auditReasonOption = { '--why <text>': 'reason to record in the audit log' };
export const yesOption = { '--yes': 'proceed without asking for confirmation' };
/** The options of a change that is previewed first. */
export const previewedChangeOptions = { ...clusterOption, ...yesOption, ...auditReasonOption };

export const lockoutOption = {
  '--refuse-clients': 'proceed even if clients lose their access; --yes alone is not enough',
};
export const nodeLossOption = {
  '--accept-loss':
    'delete a node even if it has the last copy of other data, or belongs to a second, recovered cluster',
};
export const outageOption = {
  '--accept-outage': 'proceed even if writes stop; --yes alone is not enough',
};
export const unsafeDiskOption = {
  '--allow-unsafe-disk': 'accept a data directory in memory or on the network, which can lose acknowledged writes',
};
export const downgradeOption = {
  '--allow-downgrade':
    'allow this console to install its release on nodes that run a later one; --yes alone is not enough',
};

/** `what`: the kind of thing whose name `--confirm` takes. */
export function consentOptions<What extends string>(what: What) {
  const named = {
    [`--confirm <${what}>`]:
      'confirm without a prompt by repeating the name of what you are changing, such as the cluster or host',
  };
  return { ...yesOption, ...(named as Record<`--confirm <${What}>`, string>) };
}

/** For options that can be repeated: collects all values. */
export function collectOptionValues(value: string, before: string[] = []): string[] {
  return [...before, value];
}

/** For options with comma-separated values: repeating the option adds values. */
export function appendCommaListOption(value: string, before?: string): string {
  return before === undefined ? value : `${before},${value}`;
}

export const repeatedOption = (about: string) => ({ about: `${about}; repeatable`, parse: collectOptionValues });
export const commaListOption = (about: string) => ({
  about: `${about}; comma-separated`,
  parse: appendCommaListOption,
});
export const requiredOption = (about: string) => ({ about, isRequired: true as const });
export const portOption = (about: string) => ({ about, parse: integerParser(1, 65535) });

export const passphraseOption = { '--passphrase-stdin': 'read the passphrase from stdin' };
export const outputFileOption = { '--out <file>': requiredOption('output file, which must not exist yet') };

export function integerParser(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < min || value > max)
      throw new InvalidArgumentError(`specify a whole number from ${min} to ${max}.`);
    return value;
  };
}

/** The value that was read, or commander's error with the cause. */
export function parsedNumberOrThrow(value: number | ParseFailure): number {
  if (typeof value === 'number') return value;
  throw new InvalidArgumentError(`${value.message}.`);
}

/** A duration in whole milliseconds. */
export const durationParser = (bounds: QuantityBounds) => (text: string) =>
  parsedNumberOrThrow(parseDurationInput(text, { ...bounds, step: 1 }));

/** A duration in whole milliseconds, which is also what a number without a unit means. */
export function millisecondsParser({ min, max }: { min: number; max: number }): (text: string) => number {
  return (text) => parsedNumberOrThrow(parseDurationInput(text, { bare: 'ms', min, max, step: 1 }));
}

/** The parser of an option with a host key's fingerprint. */
export function parseHostKeyFingerprint(typed: string): string {
  const read = parseSshFingerprint(typed);
  if (typeof read === 'string') return read;
  throw new InvalidArgumentError(`${read.message}.`);
}

/** Throws UsageError. */
export function parseOrThrow<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  throw new UsageError(`${what}: ${result.error.issues[0]?.message}`);
}

export const periodOptions = (since: string) => ({
  '--from <time>': {
    about: 'start of the period: a relative time (15m, 3d), a time of day (14:02), or a date and time',
    default: since,
  },
  '--to <time>': { about: 'end of the period, in the same format as --from', default: 'now' },
});
type PeriodOptions = Readonly<Record<'from' | 'to', string>>;

/** Throws UsageError. */
export function periodFromOptions({ from, to }: PeriodOptions, nowUnixMs = Date.now()): Period {
  const [fromUnixMs, toUnixMs] = [parseTimeInput(from, { nowUnixMs }), parsePeriodEnd(from, to, { nowUnixMs })];
  if (typeof fromUnixMs !== 'number') throw new UsageError(`--from ${from}: ${fromUnixMs.message}`);
  if (typeof toUnixMs !== 'number') throw new UsageError(`--to ${to}: ${toUnixMs.message}`);
  if (fromUnixMs > toUnixMs) throw new UsageError('--from (or --since) must not be later than --to (or --until)');
  return { fromUnixMs, toUnixMs };
}

/** For a period whose start or end may be missing. Throws UsageError. */
export function openPeriodFromOptions(from: string | undefined, to: string | undefined): Partial<Period> {
  if (from !== undefined && to !== undefined) return periodFromOptions({ from, to });
  if (from !== undefined) return { fromUnixMs: parseTimeOption('--from', from) };
  return to === undefined ? {} : { toUnixMs: parseTimeOption('--to', to) };
}

/** Parses the time given in an option. Throws UsageError. */
export function parseTimeOption(flag: string, text: string): number {
  const unixMs = parseTimeInput(text, { nowUnixMs: Date.now() });
  if (typeof unixMs === 'number') return unixMs;
  throw new UsageError(`${flag} ${text}: ${unixMs.message}`);
}

/** Like `periodFromOptions`, for the history of samples. Prints a notice if the history cannot cover the whole period. */
export function historyPeriodFromOptions(given: PeriodOptions): Period {
  const nowUnixMs = Date.now();
  const period = periodFromOptions(given, nowUnixMs);
  const notice = historyRangeNotice(period, nowUnixMs);
  if (notice !== null) printNote(notice);
  return period;
}

/** Options whose value may be empty, because it is free text. */
const FREE_TEXT = /<(text|words)>$/;

/**
 * Warns of a repeated option that takes one value: the last wins. Refuses empty values, which are often unset variables
 * in scripts, with UsageError.
 */
export function checkOptionValues(command: Command, warn: (text: string) => void): void {
  for (const option of command.options.filter(({ required }) => required)) {
    const takesOne = option.parseArg !== collectOptionValues && option.parseArg !== appendCommaListOption;
    let isGiven = false;
    command.on(`option:${option.name()}`, (value: unknown) => {
      if (value === '' && !FREE_TEXT.test(option.flags)) throw new UsageError(`${option.long} has an empty value`);
      if (isGiven && takesOne) warn(`warning: ${option.long} was given more than once. The last value is used.`);
      isGiven = true;
    });
  }
  for (const one of command.commands) checkOptionValues(one, warn);
}
