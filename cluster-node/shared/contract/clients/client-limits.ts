/** Rate limits that an operator sets on clients. They are not in the log: nodes pass them to each other. */
import * as z from 'zod';
import { escapeUnprintable } from '../../basics/printable.ts';
import { formatDuration, roundDuration } from '../common/wording.ts';

export const MIN_CLIENT_LIMIT_TTL_MS = 1000;
export const MAX_CLIENT_LIMIT_TTL_MS = 7 * 86_400_000;
export const MAX_CLIENT_LIMIT_RATE = 1_000_000;
export const MAX_CLIENT_LIMITS = 100;
export const MAX_CLIENT_SELECTOR_LENGTH = 200;
/** The period for which nodes report what a limit has done. */
export const CLIENT_LIMIT_WINDOW_SECONDS = 15;

/** One of the texts of `clientSelectorsOf`. */
export const clientSelectorSchema = z.string().min(1).max(MAX_CLIENT_SELECTOR_LENGTH);
/** Requests per second in the whole cluster. 0 blocks the client. */
export const clientLimitRateSchema = z.number().int().min(0).max(MAX_CLIENT_LIMIT_RATE);

export const activeClientLimitSchema = z.object({
  client: z.string(),
  rate: z.number(),
  remainingMs: z.number(),
  /** The version of the request that set the limit. */
  version: z.number().optional(),
  /** The requests that the limit has recently delayed. Missing: unknown. */
  delayed: z.number().optional(),
  /** The requests that the limit has recently refused, or delayed until their client gave up. Missing: unknown. */
  failed: z.number().optional(),
});
export type ActiveClientLimit = z.infer<typeof activeClientLimitSchema>;

export const clientLimitRequestSchema = z.object({
  client: clientSelectorSchema,
  rate: clientLimitRateSchema,
  /** 0 removes the limit. */
  ttlMs: z.number().min(0).max(MAX_CLIENT_LIMIT_TTL_MS),
  /** If two limit requests name the same client, the higher version wins. */
  version: z.number().int().min(0),
});
export type ClientLimitRequest = z.infer<typeof clientLimitRequestSchema>;

/** An age instead of a time, so that the hosts' clocks need not agree. */
export const agedClientLimitsSchema = z.array(clientLimitRequestSchema.extend({ ageMs: z.number().min(0) }));
export type AgedClientLimits = z.infer<typeof agedClientLimitsSchema>;

/** What a node tells its peers about its clients. */
export const fairSharingReportSchema = z.object({
  /** The `clientKey` of up to two clients that have sent requests since the last report. */
  active: z.array(z.string()),
  /** Whether any of the node's clients has sent a write since the last report. */
  isWriting: z.boolean(),
  /** The limits whose clients have sent requests since the last report. */
  inUse: z.array(z.string()),
  orders: agedClientLimitsSchema,
});
export type FairSharingReport = z.infer<typeof fairSharingReportSchema>;

const requests = (count: number) => `${count.toLocaleString('en-US')} request${count === 1 ? '' : 's'}`;

/**
 * Returns the selector, or an alias if an operator could not type it: arguments cannot contain NUL, and input is
 * trimmed and limited in length.
 */
export function typableClientSelector(selector: string): string {
  if (!selector.includes('\0') && selector.trim() === selector && selector.length <= MAX_CLIENT_SELECTOR_LENGTH)
    return selector;
  return `"${escapeUnprintable(selector)
    .slice(0, MAX_CLIENT_SELECTOR_LENGTH - 2)
    .toWellFormed()}"`;
}

/** Describes a limit as a phrase that can follow "is". */
export function formatClientLimitRate(rate: number): string {
  return rate === 0 ? 'blocked' : `limited to ${requests(rate)} per second`;
}

export function describeClientLimit({ client, rate, remainingMs }: ActiveClientLimit): string {
  return `${client} is ${formatClientLimitRate(rate)}; the limit expires in ${formatDuration(roundDuration(remainingMs))}.`;
}

/** Adds what the limit has recently done. */
export function describeClientLimitEffect(limit: ActiveClientLimit): string {
  const { delayed = 0, failed = 0 } = limit;
  if (delayed + failed === 0) return describeClientLimit(limit);
  const effect = failed > 0 ? `made ${requests(failed)} fail` : `delayed ${requests(delayed)}`;
  return `${describeClientLimit(limit)} It ${effect} in the last ${CLIENT_LIMIT_WINDOW_SECONDS} s.`;
}
