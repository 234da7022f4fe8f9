/** Connects the maintenance lock to a running node. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ClientApiBackend } from '../server/api/port.ts';
import { DISK_HANGS_AFTER_MS } from '../shared/contract/common/conditions.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import type { BriefNodeSample } from '../shared/contract/calls/sample.ts';
import { MAINTENANCE_REPLY_TIMEOUT_MS, MaintenanceLockManager } from '../programs/maintenance/lock-manager.ts';
import { MaintenanceLockFile, type MaintenanceLockFileDeps } from '../programs/maintenance/lock-file.ts';
import type { NodeComponents } from './node-parts.ts';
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
  { loaded, membership, logger, eventLog }: NodeComponents,
  running: Running,
): MaintenanceLockManager {
  const { loop, links } = running;
  const note = openMaintenanceLockFile(dirname(loaded.firstStartPath), {
    logger,
    isMember: (nodeId) => membership.members.some((member) => member.nodeId === nodeId),
  });
  return new MaintenanceLockManager({
    cluster: loaded.config.clusterName,
    self: loaded.self,
    note,
    configuration: () => membership.configuration,
    isConnected: (member) => links.isConnected(member),
    send: (to, maintenance) => links.sendCall(to, { maintenance }),
    works: (isStop) => works(running, isStop).catch(() => false),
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
  { logger, isMember }: Pick<NodeComponents, 'logger'> & Pick<MaintenanceLockFileDeps, 'isMember'>,
): MaintenanceLockFile {
  const path = join(nodeDir, nodeLayout.maintenance);
  return new MaintenanceLockFile({
    kept: readTextOrNull(path),
    write: (text) =>
      writeFileDurably(path, Buffer.from(text)).catch((err: unknown) => {
        logger.warn({ err }, 'cannot store the maintenance lock');
        throw err;
      }),
    isMember,
    monotonicMs: () => performance.now(),
    unixMs: Date.now,
  });
}

/** A linearizable read proves that the node has a leader with a quorum, and has executed all that was decided. */
async function works({ port, glance }: Running, isStop: boolean): Promise<boolean> {
  await port.readBarrier((MAINTENANCE_REPLY_TIMEOUT_MS * 2) / 3);
  const { votes, faultySlots, faults, writePendingMs = 0 } = glance();
  return votes && faultySlots === 0 && (isStop || faults.length === 0) && writePendingMs < DISK_HANGS_AFTER_MS;
}

export function readTextOrNull(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
}
