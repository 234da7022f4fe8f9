/** Gives the scheduled backups what they need of a running node. */
import type { NodePort } from './api/port.ts';
import { settled } from './api/settled.ts';
import { NodeBackups } from './backups/node-backups.ts';
import type { NodeParts } from './node-parts.ts';
import type { LinkFilter } from './peer/link-filter.ts';
import { snapshotSource } from './runtime/clients/snapshot-source.ts';
import type { CoreLoop } from './runtime/loop/core-loop.ts';
import { isNoSpace } from './storage/errors.ts';

const READ_BARRIER_MS = 7000;

interface Running {
  readonly port: NodePort;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly filter: LinkFilter;
}

/** null: the cluster takes none. */
export function startBackups(parts: NodeParts, { port, loop, filter }: Running): NodeBackups | null {
  const { membership, loaded } = parts;
  const everyMs = loaded.config.backupEveryMs;
  if (everyMs === undefined) return null;
  const isReached = (member: number) =>
    member !== loaded.self.memberSlot &&
    port.isConnected(member) &&
    !filter.dropsTo(member) &&
    !filter.dropsFrom(member);
  const backups = new NodeBackups({
    ...parts,
    everyMs,
    standing: () => {
      const { role, believedLeader, quorumConnected } = loop.status();
      const voters = membership.members.filter((member) => member.role === 'voter').map(({ memberSlot }) => memberSlot);
      return { leads: role === 'leader', hasQuorum: believedLeader !== 0 && quorumConnected, voters };
    },
    peers: () => membership.reachable(performance.now()).filter(({ memberSlot }) => isReached(memberSlot)),
    stateBytes: () => port.machine.held.totalBytes,
    snapshot: async () => {
      await port.readBarrier(READ_BARRIER_MS);
      await settled(port, READ_BARRIER_MS);
      const { configuration } = membership;
      return snapshotSource(port.machine, { clusterId: port.clusterId, configuration });
    },
  });
  parts.diskEvents.on('stalled', (_, error) => {
    if (isNoSpace(error)) backups.onDiskFull();
  });
  return backups;
}
