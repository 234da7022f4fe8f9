/** What can be wrong with a running node. Code decides by an alarm's kind; its text is only shown. */
import * as z from 'zod';
import { systemErrorSchema } from './system-error.ts';
import { stringOf } from './string-kinds.ts';
import { lastErrorSchema } from './last-error.ts';

/** What a node stops doing while an alarm of each kind is active. */
export const stoppedByAlarm = {
  diskFull: 'votes',
  /** The log cannot open a file, because the process or the host has no file descriptor left. */
  outOfDescriptors: 'votes',
  /** New connections are refused, so that the log keeps its file descriptors. */
  descriptorsShort: null,
  /** Files of the data folder were deleted, replaced or cut short, and the state is not durable again yet. */
  filesLost: 'votes',
  /** Follows `filesLost` for a minute: the state is durable again, but whatever took the files may come back. */
  filesRewritten: null,
  /** The store is above its quota. */
  memoryShort: 'puts',
  /** A client has activated one of etcd's alarms. */
  activated: 'puts',
  /** The majority that an unfinished recovery assumed to be lost is back. */
  formerQuorum: 'puts',
  /** A recovered generation waits for the console's test write. */
  recoveryUnfinished: 'puts',
  logDamaged: null,
  logUnreadable: null,
  snapshotFailed: null,
  /** The node is far behind, and gets no snapshot. */
  fetchFailed: null,
  /** This node has other values in its chosen log than a majority. It serves no clients either. */
  logDiffers: 'votes',
  /** Like `logDiffers`, but neither side is known to have a majority. */
  logsSplit: 'votes',
  /** Another member has other values in its chosen log than a majority. */
  peerLogDiffers: null,
  /** A member's state differs from the majority's, although its log does not. */
  stateDiffers: null,
  /** The members' states differ, and none has a majority. */
  stateSplit: null,
  /** A member has connected with a different disk than before, or with a log that lacks records that it had confirmed. */
  peerDisk: null,
  peerLog: null,
  peerRelease: null,
  /** The node keeps running with the certificates that it has loaded, but could not restart with the current files. */
  certificatesUnusable: null,
  /** The node's own directory, which may be on another disk than its data, cannot be written. That blocks maintenance. */
  lockUnstorable: null,
  /** The host no longer has the node's address. */
  addressLost: null,
  /** The node cannot connect to a member, because its host name does not resolve. */
  nameUnresolved: null,
  /** A member sent what no working node sends. */
  peerMessage: null,
  /** An alarm of which only the text is known. */
  unknown: null,
} as const satisfies Record<string, 'votes' | 'puts' | null>;
export type AlarmKind = keyof typeof stoppedByAlarm;
export const alarmKindSchema = z.enum(Object.keys(stoppedByAlarm) as AlarmKind[]).catch('unknown');

export const alarmSchema = z.object({
  kind: alarmKindSchema,
  /** The other member that the alarm is about. */
  memberSlot: z.number().int().optional(),
  /** What is wrong and what to do. */
  text: stringOf('text'),
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
});
export type Alarm = z.infer<typeof alarmSchema>;

export function isStoppedByAlarm(alarms: readonly Alarm[], what: 'votes' | 'puts'): boolean {
  return alarms.some(({ kind }) => stoppedByAlarm[kind] === what);
}
