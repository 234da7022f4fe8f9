/** Where a log continues: what the planner must know about the data on disk. */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { LogEntryIndex } from './entry-index.ts';
import type { LogVote } from './head.ts';
import type { SyncMark } from './mark.ts';

export interface LogSizes {
  readonly segmentBytes: number;
  /** Size limit for one write, except for a single record that is longer; at most a quarter of a segment. */
  readonly batchBytes: number;
}

export interface LogSegment {
  readonly segment: number;
  /** The highest slot of an accepted record in the segment; 0 if there is none. */
  acceptedUpTo: Slot;
}

export interface LogPosition {
  readonly salt: number;
  /** Counts the starts of this node, from 1. */
  readonly life: number;
  readonly mark: SyncMark;
  /** Where and with which number the next batch begins. */
  readonly segment: number;
  readonly offset: number;
  readonly nextNumber: number;
  /** The highest segment whose file exists. Everything after `offset` is zeros. */
  readonly readySegment: number;
  readonly segments: readonly LogSegment[];
  readonly promised: Ballot;
  readonly decidedUpTo: Slot;
  readonly acceptedUpTo: Slot;
  readonly baseSlot: Slot;
  readonly keptFrom: Slot;
  readonly firstSegment: number;
  /** Votes since the last head, and that head's number. */
  readonly votes: readonly LogVote[];
  readonly headNumber: number;
}

export interface LogWritePlannerOptions extends LogSizes {
  readonly position: LogPosition;
  readonly index: LogEntryIndex;
  /** Memory for a batch; shared memory where another thread writes it. */
  readonly allocate?: (bytes: number) => Uint8Array;
}
