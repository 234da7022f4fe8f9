/** Kinds of disk damage to a log, and where it was found. */
import type { Alarm } from '../../shared/contract/common/alarms.ts';

export type LogDamageKind =
  /** Bytes changed. */
  | 'bitRot'
  /** Zeros where a record was synced: the write never arrived. */
  | 'lostWrite'
  /** A record that belongs elsewhere was found here. */
  | 'misdirectedWrite'
  | 'missingSegment'
  /** The file ends before the segment does. */
  | 'shortSegment'
  /** Unsynced bytes after the last record, left by a crash. */
  | 'tornTail';

export interface LogDamage {
  readonly kind: LogDamageKind;
  /** Relative to the data folder. */
  readonly file: string;
  readonly offset: number;
  /** The first byte after the damage. */
  readonly endOffset: number;
  /** The first record that should be there; null when none is missing. */
  readonly recordNumber: number | null;
  /** A description of what was lost, as far as is known. */
  readonly text: string;
}

/** The damage to report to the operator at startup: everything except a torn tail, which an ordinary crash leaves. */
export function logDamageAlarms(damages: readonly LogDamage[]): Alarm[] {
  const real = damages.filter(({ kind }) => kind !== 'tornTail');
  return real.map(({ kind, file, offset, text }) => ({
    kind: 'logDamaged',
    text: `the disk damaged the log: ${kind} in ${file}, offset ${offset}: ${text}`,
  }));
}
