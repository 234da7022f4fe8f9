/** Handlers for the calls on the admin socket. Their parameters have been parsed already. */
import type { HostMonitor } from '../../monitoring/hardware/host-monitor.ts';
import { prefixSizes } from '../../monitoring/metrics/clients/prefix-sizes.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import type { BriefNodeSample } from '../../shared/contract/calls/sample.ts';
import {
  type AcceptorProgress,
  type StoredSlotValue,
  slotValueKindOf,
} from '../../shared/contract/cluster/stored-slots.ts';
import { faultName, type NodeFault } from '../../shared/contract/faults/fault.ts';
import type { AlertTestOutcome } from '../../shared/contract/services/alerts.ts';
import type { MaintenanceLockRequest, MaintenanceLockResult } from '../../shared/contract/services/maintenance.ts';
import type { PromotionOrder, PromotionResult, RequestSize } from '../../shared/contract/services/standby.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { StoredSlotReader } from '../../storage/stored-slot-reader.ts';
import type { ClientApiBackend } from '../api/backend/backend.ts';
import type { ServingMonitor } from '../clients/serving-monitor.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import type { LeaderHandover } from '../members/handover.ts';
import type { LeaderPlacement } from '../members/leader-placement.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { Reconfigurer } from '../members/reconfiguring.ts';
import type { LoadedNodeConfig } from '../startup/load-config.ts';
import type { NodeMeters } from '../telemetry/sample.ts';
import { AdminCallError, type AdminHandlers } from './admin-socket.ts';
import type { NodeFaults } from './node-faults.ts';
import { toDisplayValue } from './shown-value.ts';

export interface AdminHandlerDeps extends AcceptorSources {
  readonly loaded: Pick<LoadedNodeConfig, 'config'>;
  readonly boot: number;
  readonly alerts: { test(receiver: string | null, testId: string): Promise<AlertTestOutcome[]> };
  readonly locks: {
    take(nodeId: string, request: MaintenanceLockRequest): Promise<MaintenanceLockResult>;
    release(nodeId: string, isForced: boolean, lockId?: string): Promise<MaintenanceLockResult>;
  };
  readonly host: Pick<HostMonitor, 'acceptDrives'>;
  readonly sharing: { readonly limit: AdminHandlers['limitClient'] };
  readonly eventLog: NodeEventLog;
  readonly faults: NodeFaults;
  readonly handover: LeaderHandover;
  readonly placement: Pick<LeaderPlacement, 'choose' | 'hold'>;
  readonly reconfiguring: Reconfigurer;
  readonly meters: NodeMeters;
  readonly glance: () => BriefNodeSample;
  readonly port: Pick<ClientApiBackend, 'meter' | 'machine'>;
  readonly serving: Pick<ServingMonitor, 'unwatchBroken'>;
  readonly standby: {
    measureRequests(): Promise<RequestSize>;
    promote(order: PromotionOrder, timeoutMs: number): Promise<PromotionResult>;
  };
  /** null: the cluster takes no scheduled backups. */
  readonly backups: { readonly test: AdminHandlers['testBackup']; readonly copy: AdminHandlers['copyBackup'] } | null;
}

const NO_BACKUPS = { state: 'failed', reason: 'This node takes no backups.' } as const;

export function adminHandlers(deps: AdminHandlerDeps): AdminHandlers {
  const { boot, eventLog, faults, handover, membership, reconfiguring } = deps;
  return {
    sample: () => ({ ...deps.glance(), ...deps.meters.takePercentiles() }),
    glance: () => deps.glance(),
    traffic: () => deps.port.meter.traffic(Date.now()),
    clientNeeds: () => deps.port.meter.clientNeeds(),
    limitClient: (order) => deps.sharing.limit(order),
    prefixSizes: () => prefixSizes(deps.port.machine),
    events: (asked) => ({ boot, events: eventLog.after(asked.boot === boot ? asked.afterSequence : 0) }),
    transferLeadership: ({ target, timeoutMs, isPassing }) => {
      const member = membership.members.find(({ memberSlot }) => memberSlot === target);
      if (member === undefined) {
        const message = `there is no member ${target} in ${deps.loaded.config.clusterName}`;
        throw new AdminCallError({ kind: 'notFound', message });
      }
      if (!isPassing) deps.placement.choose(target);
      return handover.to(target, timeoutMs);
    },
    holdLeader: ({ ms }) => {
      deps.placement.hold(ms);
      return {};
    },
    configuration: () => ({ configuration: membership.configuration }),
    reconfigure: ({ change, timeoutMs }) => reconfiguring.change(change, timeoutMs),
    unwatchPorts: () => ({ memberSlots: deps.serving.unwatchBroken() }),
    testAlerts: async ({ receiver, testId }) => ({ results: await deps.alerts.test(receiver, testId) }),
    testBackup: (params) => deps.backups?.test(params) ?? NO_BACKUPS,
    copyBackup: (params) => deps.backups?.copy(params) ?? NO_BACKUPS,
    measureRequests: () => deps.standby.measureRequests(),
    promoteStandby: ({ timeoutMs, ...order }) => deps.standby.promote(order, timeoutMs),
    takeTurn: ({ forNodeId, ...request }) => deps.locks.take(forNodeId, request),
    releaseTurn: ({ forNodeId, isForced, turnId }) => deps.locks.release(forNodeId, isForced, turnId),
    acceptDrives: ({ seen }) => deps.host.acceptDrives(seen),
    injectFault: (lease) => {
      const active = faults.inject(lease);
      const what = describeFault(lease.fault, (member) => membership.nameOf(member));
      const text = `fault ${lease.faultId} for ${lease.ttlMs} ms: ${what}`;
      eventLog.record({ kind: 'faultInjected', faultId: lease.faultId, text });
      return active;
    },
    healFault: ({ faultId }) => ({ healed: faults.heal(faultId) }),
    listFaults: () => ({ faults: faults.list() }),
    heldSlots: async ({ fromSlot, count }) => {
      // Read the frontiers first, so that the slots include all that they report as decided, unless this disk lags behind.
      const frontiers = frontiersOf(deps);
      const first = fromSlot ?? Math.max(1, frontiers.acceptedUpTo - count + 1);
      const slots = await deps.storage.held.window({ fromSlot: first, upToSlot: first + count - 1 });
      // Read after the slots: slots that were trimmed meanwhile must not look like holes.
      return { frontiers: { ...frontiers, firstSlot: deps.storage.firstSlot }, slots };
    },
    heldValue: async ({ slot }) => storedSlotValueOf(await deps.storage.held.entry(slot)),
  };
}

function describeFault(fault: NodeFault, nameOf: (member: number) => string): string {
  if (!('links' in fault)) return faultName(fault.kind);
  const links = fault.links.map(({ from, to }) => `${nameOf(from)}→${nameOf(to)}`).join(' ');
  return `${fault.kind === 'partition' ? 'messages are dropped on' : faultName(fault.kind)} ${links}`;
}

interface AcceptorSources {
  readonly membership: NodeMembership;
  readonly status: () => PaxosCoreStatus;
  readonly storage: Pick<NodeStorage, 'held' | 'firstSlot'>;
}

/** How far this acceptor's log is, as the console shows it. */
function frontiersOf({ membership, status, storage }: AcceptorSources): AcceptorProgress {
  const { promised, acceptedUpTo, decidedUpTo, appliedUpTo } = status();
  const { configId, quorumSizes } = membership.configuration;
  return {
    promised,
    acceptedUpTo,
    decidedUpTo,
    appliedUpTo,
    firstSlot: storage.firstSlot,
    firstHole: storage.held.firstHole(acceptedUpTo),
    configuration: { configId, fromSlot: membership.fromSlot, voters: [...membership.voters], quorumSizes },
  };
}

function storedSlotValueOf(found: Awaited<ReturnType<StoredSlotReader['entry']>>): StoredSlotValue {
  if (found === null || 'state' in found) return { held: found, value: null };
  const { slot, ballot, digest, value } = found;
  const held = {
    slot,
    state: 'value',
    ballot,
    digest,
    kind: slotValueKindOf(value),
    valueBytes: value.length,
  } as const;
  return { held, value: toDisplayValue(value) };
}
