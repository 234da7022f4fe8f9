/** The kinds of incident that the benchmark makes. */
import type { ExitCode } from './scores.ts';
import { applicationTroubles } from './troubles/applications.ts';
import { clientTroubles } from './troubles/clients.ts';
import { diskTroubles } from './troubles/disks.ts';
import { fileTroubles } from './troubles/files.ts';
import { leakTroubles } from './troubles/leaks.ts';
import { linkTroubles } from './troubles/links.ts';
import { networkTroubles } from './troubles/network.ts';
import { operationTroubles } from './troubles/operations.ts';
import { processTroubles } from './troubles/processes.ts';
import { startTroubles } from './troubles/starts.ts';
import type { Trouble } from './troubles/trouble.ts';

const troubles = {
  ...processTroubles,
  ...diskTroubles,
  ...networkTroubles,
  ...fileTroubles,
  ...clientTroubles,
  ...applicationTroubles,
  ...linkTroubles,
  ...startTroubles,
  ...leakTroubles,
  ...operationTroubles,
};
type TroubleName = keyof typeof troubles;
type Role = 'leader' | 'follower' | 'any';

export interface Kind {
  readonly name: string;
  /** Troubles at the same time, each on another node. */
  readonly parts: readonly { readonly trouble: Trouble; readonly role: Role }[];
  /** Missing: the seed decides. */
  readonly console?: 'open' | 'closed';
  readonly lastsMs?: number;
  /** The explanation is asked for before the troubles are healed. */
  readonly isAskedMeanwhile?: true;
  /** A fault is injected into another node afterwards, and must not be blamed. */
  readonly hasLaterFault?: true;
  /** How many incidents it must open. Default: one if the client fails for long, otherwise at most one. */
  readonly opens?: 0 | 1;
  /** The right exit codes of the status. With 4, one critical alert and its resolution are due; otherwise none. */
  readonly exitCodes?: readonly ExitCode[];
  /** No node runs to send a critical alert, so this warning is due afterwards. It lasts, so the lab is replaced. */
  readonly laterWarning?: string;
  /** Its lab has cables that can delay packets. They cost CPU time, so other labs have none. */
  readonly hasSlowCables?: true;
  /** How many nodes may each send the critical alert, because they cannot reach each other. 0: none runs. Default: 1. */
  readonly senders?: number;
}

type Part = TroubleName | `${TroubleName}@${Exclude<Role, 'any'>}`;

function kind(parts: readonly Part[], more: Partial<Kind> = {}): Kind {
  return {
    name: parts.join('+'),
    parts: parts.map((part) => {
      const [name, role = 'any'] = part.split('@') as [TroubleName, Role?];
      return { trouble: troubles[name], role };
    }),
    ...more,
  };
}

/** Lasts long enough for status and alerts to settle. */
function ops(name: string, parts: readonly Part[], exitCodes: readonly ExitCode[]): Kind {
  return kind(parts, { name: `ops-${name}`, exitCodes, console: 'open', lastsMs: 25_000 });
}

/** Lasts for over a minute, so that every alert is due. The replay test counts these. */
function long(name: string, parts: readonly Part[], more: Partial<Kind> = {}): Kind {
  return kind(parts, { name: `long-${name}`, console: 'open', lastsMs: 68_000, ...more });
}

export const kinds: readonly Kind[] = [
  kind(['kill']),
  kind(['stop']),
  kind(['sigstop']),
  kind(['starve']),
  kind(['neighbour']),
  kind(['powerCut@leader'], { console: 'closed' }),
  kind(['powerCut@follower']),
  kind(['outOfMemory']),
  kind(['descriptors']),
  kind(['clockStep']),
  kind(['rollingRestart'], { console: 'open', opens: 0 }),
  kind(['blip@leader'], { name: 'blipBeforeFault', hasLaterFault: true }),
  kind(['stop@leader', 'stop@follower'], { name: 'ongoingOutage', lastsMs: 40_000, isAskedMeanwhile: true }),
  kind(['sigstop@leader', 'sigstop@follower']),

  kind(['slowDisk@leader']),
  kind(['slowDisk@follower']),
  kind(['slowDisk@follower', 'slowDisk@follower']),
  kind(['hangingDisk@leader'], { opens: 1 }),
  kind(['hangingDisk@follower'], { console: 'closed', opens: 1 }),
  kind(['readOnly'], { isAskedMeanwhile: true }),
  kind(['diskErrors'], { isAskedMeanwhile: true }),
  kind(['fullDisk']),

  kind(['oneWay'], { console: 'closed' }),
  kind(['partition@leader']),
  kind(['cable']),
  kind(['lossy']),
  kind(['mtu@follower']),
  kind(['clientPortRejects']),
  kind(['clientPort', 'clientPort', 'clientPort'], { name: 'allClientPorts' }),
  kind(['sshLost', 'sshLost'], { console: 'open' }),

  kind(['keyUnreadable']),
  kind(['peerCertificate']),
  kind(['peerIdentity']),
  kind(['peerData@follower']),
  kind(['certificatesExpire']),

  kind(['snapshot']),
  kind(['burst']),
  kind(['hugeRanges']),
  kind(['quota']),
  kind(['alarm']),
  kind(['authEnabled']),
  kind(['refusedList']),
  kind(['strayClient'], { opens: 0 }),

  kind(['starve@follower', 'starve@follower']),
  kind(['slowDisk@follower', 'stop@follower']),
  kind(['sigstop@leader', 'kill@follower']),
  kind(['oneWay', 'slowDisk']),
  kind(['clockStep', 'sigstop']),

  // Chosen from public reports, without a look at the rules that explain incidents.
  kind(['cutFromLeader@follower', 'otherEnd@leader'], { name: 'field-partialPartition' }),
  kind(['corruptPackets'], { name: 'field-corruptPackets' }),
  kind(['addressChanged'], { name: 'field-addressChanged' }),
  kind(['narrowLink@follower'], { name: 'field-narrowLink' }),
  kind(['restartLoop'], { name: 'field-restartLoop' }),
  kind(['portsTaken'], { name: 'field-portsTaken' }),
  kind(['logEndZeroed'], { name: 'field-logEndZeroed' }),
  kind(['watchLeak'], { name: 'field-watchLeak' }),
  kind(['leaseChurn'], { name: 'field-leaseChurn' }),
  // All hosts of a Consul cluster lost power: https://starbeamrainbowlabs.com/blog/article.php?article=posts%2F522-consul-cluster-recovery.html
  kind(['powerCut', 'powerCut', 'powerCut'], { name: 'field-blackout', senders: 0 }),

  // Outages with several hosts or causes.
  kind(['crawlingDisk', 'crawlingDisk', 'crawlingDisk'], { name: 'wide-allDisksThrottled' }),
  kind(['cutFromLeader@follower', 'crawlingDisk@follower', 'otherEnd@leader'], { name: 'wide-linkAndDisk' }),
  kind(['watchdog', 'watchdog', 'watchdog'], { name: 'wide-watchdog', laterWarning: 'SynodNodeDown' }),

  // Only clients feel these.
  kind(['earlyCompaction'], { name: 'app-earlyCompaction' }),
  kind(['clientLoss'], { name: 'app-clientLoss' }),
  kind(['hungLockHolder'], { name: 'app-hungLockHolder' }),
  kind(['contendedKey'], { name: 'app-contendedKey' }),
  kind(['leaseExpiry'], { name: 'app-leaseExpiry' }),

  // Chosen from daily operations, also without a look at the rules.
  ops('hypervisorPause', ['frozenHost@leader', 'frozenHost@follower'], [4]),
  { ...ops('powerAndPartition', ['powerCut@leader', 'noRoute@follower', 'otherEnd@follower'], [4]), senders: 2 },
  ops('firewallRollout', ['firewallRollout'], [4]),
  ops('storageStall', ['hangingDisk', 'hangingDisk', 'hangingDisk'], [4]),
  ops('hangDuringPatching', ['hangingDisk@leader', 'stop@follower'], [4]),
  { ...ops('routeAndPause', ['sigstop@leader', 'noRoute@follower', 'otherEnd@follower'], [4]), senders: 2 },
  { ...ops('mtuDuringPatching', ['mtu@follower', 'stop@follower', 'otherEndOfMtu@leader'], [4]), senders: 2 },
  ops('diskAndKey', ['diskErrors@leader', 'keyUnreadable@follower'], [4]),
  ops('configAndCable', ['configCutShort@follower', 'cable@follower', 'otherEnd@leader'], [4]),
  ops('clientsWithMinority', ['clientPort@leader', 'clientPort@follower', 'partition@follower'], [4]),
  ops('staleArp', ['staleArp@leader'], [3]),
  ops('flappingCable', ['flappingCable@follower'], [3]),
  ops('abortLoop', ['abortLoop@follower'], [3]),
  ops('programDeleted', ['programDeleted@leader'], [3]),
  ops('logCleanedUp', ['logCleanedUp@follower'], [3]),
  ops('throttledDisk', ['throttledDisk@follower'], [3]),
  ops('fileSizeLimit', ['fileSizeLimit@follower'], [3]),
  ops('powerAndSsh', ['sshLost@leader', 'powerCut@follower'], [3]),
  ops('bastionDown', ['sshLost', 'sshLost', 'sshLost'], [3, 5]),
  ops('pingBlocked', ['pingBlocked'], [0]),

  long('frozenMajority', ['lastingFreeze', 'lastingFreeze']),
  long('farHosts', ['farHost@leader', 'farHost@follower'], { hasSlowCables: true }),
  long('oversizedBatch', ['oversizedBatch']),
  long('secondClient', ['oversizedBatch', 'withoutTls']),
  long('withoutTls', ['withoutTls']),
  long('oldPassword', ['oldPassword']),
  long('lostWatch', ['lostWatch']),
  long('noRoutes', ['noRoute', 'noRoute', 'otherEnd'], { senders: 3 }),
  long('unreadableKeys', ['keyUnreadable', 'keyUnreadable']),
  long('addressChanged', ['addressChanged@leader']),
];
