/** Known bugs of the comparison of logs and of the watch over disks, each of which the simulation must catch. */
import type { LogChecksumReport } from '../../../cluster-node/shared/contract/cluster/log-report.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../../cluster-node/shared/contract/cluster/peer-release.ts';

export interface ForgettingControl {
  /** No bug: what the nodes speak. */
  readonly peerRelease: PeerRelease;
  /** No bug: reports are lost for this long after a connection is made, while other messages arrive. */
  readonly losesReportsMs: number;
  /** What a node makes of a report. */
  readonly hears: (report: LogChecksumReport) => LogChecksumReport;
  /** The core gets every message, whatever the comparison says. */
  readonly admitsAll: boolean;
  /** The core gets every vote for an invitee. */
  readonly admitsVotes: boolean;
  /** The checksum that a node uses for a slot. */
  readonly checksum: (checksum: number, slot: number) => number;
  readonly waitsAtStart: boolean;
  readonly confirmsUnderNewLeader: boolean;
  readonly reportsWhenIdle: boolean;
  readonly staysOdd: boolean;
  /** A restart finds the checksums of the slots that its snapshot covers. */
  readonly savesChecksums: boolean;
  readonly tellsLengthWithMessages: boolean;
  readonly tellsLengthAtStart: boolean;
}

export const CORRECT_COMPARISON: ForgettingControl = {
  peerRelease: OWN_PEER_RELEASE,
  losesReportsMs: 0,
  hears: (report) => report,
  admitsAll: false,
  admitsVotes: false,
  checksum: (checksum) => checksum,
  waitsAtStart: true,
  confirmsUnderNewLeader: true,
  reportsWhenIdle: true,
  staysOdd: true,
  savesChecksums: true,
  tellsLengthWithMessages: true,
  tellsLengthAtStart: true,
};

const broken = (change: Partial<ForgettingControl>): ForgettingControl => ({ ...CORRECT_COMPARISON, ...change });

export const FORGETTING_CONTROLS = {
  'compares only every 1,024 slots': broken({ checksum: (checksum, slot) => (slot % 1024 === 0 ? checksum : 0) }),
  'serves before it is compared': broken({ waitsAtStart: false }),
  'takes entries from a node that differs': broken({ admitsAll: true }),
  'counts the votes of a node that was not compared': broken({ admitsVotes: true, losesReportsMs: 200 }),
  'forgets at a restart that it is odd': broken({ staysOdd: false }),
  'forgets the checksums before its snapshot': broken({ savesChecksums: false }),
  'gives way to any node that differs': broken({ hears: (report) => ({ ...report, outvotes: true }) }),
  'compares different slots': broken({ hears: (report) => ({ ...report, slot: Math.max(0, report.slot - 1) }) }),
  'tells the length of its log only in pings': broken({ tellsLengthWithMessages: false }),
  'counts records that it wrote after its start': broken({ tellsLengthAtStart: false }),
  'does not confirm under a new leader': broken({ confirmsUnderNewLeader: false }),
  'does not compare when idle': broken({ reportsWhenIdle: false }),
} satisfies Record<string, ForgettingControl>;
