/** What happened to a client, beyond the outcomes of its calls. The flight record also has each kind's total as a figure. */
import * as z from 'zod';
import { clientKey, clientSchema } from './client-calls.ts';
import { stringOf } from '../common/string-kinds.ts';

export const clientEventKinds = [
  /** A transaction did not write because its comparison was false. Attempts to take a lock are not included. */
  'failedComparisons',
  /** The client left before a call with a single response was answered. */
  'abandonedCalls',
  /** A Range found no key. */
  'emptyReads',
  /** An attempt to take a lock found that another lease held it. */
  'busyLocks',
  /** One for each waiting request in each second. */
  'lockWaitSeconds',
  'abandonedLockWaits',
  /** One for each watch stream in each second in which events waited for the client to read. */
  'watchLagSeconds',
  /** A lease of the client expired while it had keys. Only the leader counts these. */
  'expiredLeases',
  /** Keys that the client removed with DeleteRange or by revoking a lease. */
  'deletedKeys',
  'openedConnections',
  /** A connection ended with a network error, such as a reset. */
  'brokenConnections',
  /** A transaction was rejected because it had too many operations. */
  'oversizedTransactions',
  /** A call ran after a limit had delayed it. */
  'delayedCalls',
] as const;
export type ClientEventKind = (typeof clientEventKinds)[number];

export const clientEventSchema = clientSchema.extend({
  /** A `ClientEventKind`, or an unknown kind. */
  kind: stringOf('safe'),
  /** As in the list of prefixes. */
  prefix: stringOf('key').nullable(),
  count: z.number(),
});
export type ClientEvent = z.infer<typeof clientEventSchema>;

export const clientEventKey = (row: ClientEvent) => `${row.kind} ${clientKey(row)} ${row.prefix}`;
