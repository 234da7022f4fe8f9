/** Connects the maintenance lock to a running node. */
import { randomUUID } from 'node:crypto';
import { constants, statSync } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readFileOrEmpty } from '../monitoring/metrics/read-proc.ts';
import type { ClientApiBackend } from '../server/api/backend/backend.ts';
import { DISK_HANGS_AFTER_MS } from '../shared/contract/common/conditions.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import type { BriefNodeSample } from '../shared/contract/calls/sample.ts';
import { MAINTENANCE_REPLY_TIMEOUT_MS, MaintenanceLockManager } from '../programs/maintenance/lock-manager.ts';
import {
  describeWriteFailure,
  MaintenanceLockFile,
  type MaintenanceLockFileDeps,
} from '../programs/maintenance/lock-file.ts';
import type { NodeComponents } from './node-parts.ts';
import type { AlarmRegistry } from '../server/events/alarms.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import { writeFileDurably } from '../storage/files.ts';

interface Running {
  readonly port: Pick<ClientApiBackend, 'readBarrier'>;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly links: PeerLinks;
  readonly glance: () => BriefNodeSample;
  readonly stepDown: () => Promise<void>;
}

export function startMaintenanceLock(
  { loaded, membership, alarms, eventLog, periodic }: NodeComponents,
  running: Running,
): MaintenanceLockManager {
  const { loop, links } = running;
  const nodeDir = dirname(loaded.firstStartPath);
  const note = openMaintenanceLockFile(nodeDir, {
    alarms,
    isMember: (nodeId) => membership.members.some((member) => member.nodeId === nodeId),
  });
  const hasOwnDisk = statSync(nodeDir).dev !== statSync(loaded.dataDir).dev;
  periodic.add({
    checkLockFile: async () => {
      if (note.writeFailure !== null || !(await seemsWritable(nodeDir, { hasOwnDisk }))) await note.write();
    },
  });
  return new MaintenanceLockManager({
    cluster: loaded.config.clusterName,
    self: loaded.self,
    note,
    configuration: () => membership.configuration,
    isConnected: (member) => links.isConnected(member),
    send: (to, maintenance) => links.sendCall(to, { maintenance }),
    obstacle: (isStop) => obstacleOf(running, isStop),
    leader: () => loop.status().believedLeader,
    stepDown: () => {
      eventLog.record({ kind: 'handingOver', text: 'is transferring leadership: its host is in maintenance' });
      void running.stepDown();
    },
    newId: randomUUID,
  });
}

export function openMaintenanceLockFile(
  nodeDir: string,
  { alarms, isMember }: { alarms: Pick<AlarmRegistry, 'raise' | 'clear'> } & Pick<MaintenanceLockFileDeps, 'isMember'>,
): MaintenanceLockFile {
  const path = join(nodeDir, nodeLayout.maintenance);
  const kind = 'lockUnstorable';
  return new MaintenanceLockFile({
    kept: readFileOrEmpty(path),
    write: (text) =>
      writeFileDurably(path, Buffer.from(text)).then(
        () => alarms.clear({ kind, text: 'it can store the maintenance lock again' }),
        (error: unknown) => {
          const advice = `Restarts and maintenance of other nodes may be refused until ${nodeDir} can be written again`;
          alarms.raise({ kind, text: `it ${describeWriteFailure(error)}. ${advice}` });
          throw error;
        },
      ),
    isMember,
    monotonicMs: () => performance.now(),
    unixMs: Date.now,
  });
}

/** Writes nothing, so that an idle node leaves its disks alone. A full data disk has alarms of its own. */
export async function seemsWritable(directory: string, { hasOwnDisk }: { hasOwnDisk: boolean }): Promise<boolean> {
  const [space] = await Promise.all([statfs(directory), access(directory, constants.W_OK)]).catch(() => []);
  // Root may use the reserved blocks. A file system that allocates inodes on demand reports none.
  const freeBlocks = process.getuid?.() === 0 ? space?.bfree : space?.bavail;
  return space !== undefined && (!hasOwnDisk || (freeBlocks !== 0 && (space.files === 0 || space.ffree > 0)));
}

/** A linearizable read proves that the node has a leader with a quorum, and has executed all that was decided. */
async function obstacleOf({ port, glance }: Running, isStop: boolean): Promise<string | null> {
  const hasCaughtUp = await port.readBarrier((MAINTENANCE_REPLY_TIMEOUT_MS * 2) / 3).then(
    () => true,
    () => false,
  );
  const { votes, faultySlots, faults, writePendingMs } = glance();
  if (writePendingMs >= DISK_HANGS_AFTER_MS) return 'has a data disk that hangs';
  if (faultySlots > 0) return 'has a damaged log that is not repaired yet';
  if (!isStop && faults.length > 0) return 'is under an injected fault';
  if (!hasCaughtUp) return 'has no leader or has not caught up';
  return votes ? null : 'cannot vote';
}
