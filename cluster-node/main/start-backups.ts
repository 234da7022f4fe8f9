/** Connects the scheduled backups to a running node. */
import { join } from 'node:path';
import * as z from 'zod';
import { freezeAlarmOf } from '../kv/admin/admin-state.ts';
import type { ClientLimits } from '../server/api/limits/client-limits.ts';
import { waitUntilApplied } from '../server/api/services/basics/wait-until-applied.ts';
import type { NodeClientApiBackend } from '../server/clients/client-port.ts';
import type { ServingGate } from '../server/clients/serving-gate.ts';
import { snapshotSource } from '../server/clients/snapshot-source.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import type { LinkFaultFilter } from '../server/peer/link-filter.ts';
import { HeldSeed } from '../services/backups/held-seed.ts';
import type { ArchiverLogSource } from '../services/backups/node-archiving.ts';
import { NodeBackups, type NodeBackupsDeps } from '../services/backups/node-backups.ts';
import { createDefinitionSource } from '../services/backups/node-definition.ts';
import { createStandbyWait } from '../services/backups/standby-wait.ts';
import type { NodeStandby } from '../services/standby/node-standby.ts';
import { AFTER_PROMOTION } from '../shared/contract/clients/standby.ts';
import { generationHasServed, generationIdOf } from '../shared/contract/cluster/generation.ts';
import { isNoSpaceError } from '../storage/errors.ts';
import { HAS_STANDBY_FILE } from '../storage/notes.ts';
import { jsonCodec, StateFile } from '../storage/state-file.ts';
import type { NodeComponents } from './node-parts.ts';

const READ_BARRIER_MS = 7000;

interface Running {
  readonly port: NodeClientApiBackend;
  readonly gate: Pick<ServingGate, 'mayAnswer'>;
  readonly links: Pick<PeerLinks, 'sendCall'>;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly filter: LinkFaultFilter;
  readonly limits: Pick<ClientLimits, 'active'>;
  readonly standby: Pick<NodeStandby, 'serviceMonitor'>;
}

/** null: the cluster takes no scheduled backups. */
export function startBackups(parts: NodeComponents, running: Running): NodeBackups | null {
  const { port, loop, filter, links } = running;
  const { membership, loaded } = parts;
  const { checksums } = parts.recovered;
  const everyMs = loaded.config.backupEveryMs;
  if (everyMs === undefined) return null;
  const isReached = (member: number) =>
    member !== loaded.self.memberSlot &&
    port.isConnected(member) &&
    !filter.dropsTo(member) &&
    !filter.dropsFrom(member);
  const catchUp = async () => {
    await port.readBarrier(READ_BARRIER_MS);
    await waitUntilApplied(port, READ_BARRIER_MS);
  };
  const stateNow = () => ({
    ...snapshotSource(port.machine, { clusterId: port.clusterId, configuration: membership.configuration }),
    checksum: port.machine.checksum,
  });
  const hasQuorum = () => {
    const { believedLeader, quorumConnected } = loop.status();
    return believedLeader !== 0 && quorumConnected;
  };
  const backups = new NodeBackups({
    ...parts,
    everyMs,
    definition: createDefinitionSource({ ...parts, limits: running.limits }),
    sourceService: () => running.standby.serviceMonitor,
    freeze: () => freezeOf(port),
    awaitsStandby: createStandbyWait({
      note: new StateFile(join(loaded.dataDir, HAS_STANDBY_FILE), jsonCodec(z.literal(true)), parts.logger),
      hasStandbyCalled: () => port.outdatedStandbys.hasHeard,
      hasQuorum,
      nowMs: () => performance.now(),
    }),
    awaitsCommit: () => port.awaitsCommit,
    log: loaded.config.recordChanges ? logSourceOf(parts, running) : null,
    standing: () => {
      const voters = membership.members.filter((member) => member.role === 'voter').map(({ memberSlot }) => memberSlot);
      return { leads: loop.status().role === 'leader', hasQuorum: hasQuorum(), voters };
    },
    peers: () => membership.reachable(performance.now()).filter(({ memberSlot }) => isReached(memberSlot)),
    tell: (to, verification) => links.sendCall(to, { verification }),
    stateBytes: () => port.machine.held.totalBytes,
    snapshot: async () => {
      await catchUp();
      return stateNow();
    },
    seed: startsFromSeed(parts) ? new HeldSeed(stateNow(), (revision) => writtenAtUnixMs(port, revision)) : null,
    history: {
      generationId: generationIdOf(loaded.config),
      log: () => ({ appliedUpTo: checksums.lastSlot, checksumAt: (slot) => checksums.at(slot) }),
      catchUp,
    },
  });
  parts.diskEvents.on('stalled', (_, error) => {
    if (isNoSpaceError(error)) backups.onDiskFull();
  });
  return backups;
}

function freezeOf({ machine: { admin }, isFreezing }: Running['port']): ReturnType<NodeBackupsDeps['freeze']> {
  if (isFreezing) return 'replaced';
  if (admin.freeze === null) return null;
  // Only a standby that reaches its source leaves the alarm of an attempt, which stays after the promotion.
  const hasAttempt = admin.alarms.some(
    (alarm) => (freezeAlarmOf(alarm)?.attempt ?? AFTER_PROMOTION) !== AFTER_PROMOTION,
  );
  return hasAttempt ? 'promoting' : 'replaced';
}

function startsFromSeed({ loaded: { seed }, recovered: { core, machine } }: NodeComponents): boolean {
  return seed?.slot === machine.appliedUpTo && !generationHasServed(core.decidedUpTo, seed) && !machine.admin.isClosed;
}

function writtenAtUnixMs({ machine }: Running['port'], revision: number): number | null {
  const isInHistory = revision > machine.history.compactedUpTo && revision <= machine.revision;
  return isInHistory ? (machine.stamps.of(revision)?.atUnixMs ?? null) : null;
}

function logSourceOf(
  { loaded, storage, trimmer, membership }: NodeComponents,
  { port, loop, gate, links }: Running,
): ArchiverLogSource {
  const nowUnixMs = () => port.stamper.unixMs();
  const applied = async () => {
    await waitUntilApplied(port, READ_BARRIER_MS);
    const { appliedUpTo: slot, revision, checksum } = port.machine;
    return { slot, revision, checksum };
  };
  return {
    log: storage,
    nowUnixMs,
    tell: (to, shipping) => links.sendCall(to, { shipping }),
    keep: (retention) => trimmer.keep(retention),
    keptBytes: () => trimmer.keptBytes,
    standing: () => {
      const { role, believedLeader, quorumConnected } = loop.status();
      const isVoter = membership.members.some(
        (one) => one.memberSlot === loaded.self.memberSlot && one.role === 'voter',
      );
      const isAble = isVoter && believedLeader !== 0 && quorumConnected && gate.mayAnswer() && !port.isStopping;
      return { leads: role === 'leader', isAble, appliedUpTo: port.machine.appliedUpTo };
    },
    isAgreed: () => gate.mayAnswer(),
    applied,
    cut: async () => {
      const untilUnixMs = nowUnixMs();
      await port.readBarrier(READ_BARRIER_MS);
      return { ...(await applied()), untilUnixMs };
    },
  };
}
