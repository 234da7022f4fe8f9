/** Injects, lists and heals the faults of a node: in its process, in its downtime file, in the kernel, and its pause. */
import { unlink } from 'node:fs/promises';
import type { AgentResult } from '../../shared/contract/calls/agent.ts';
import {
  type ActiveFault,
  asKernelFault,
  faultEndsProcess,
  type FaultLease,
} from '../../shared/contract/faults/fault.ts';
import type { PacketMatch } from '../../shared/contract/faults/fault-traffic.ts';
import { nullIfMissing } from '../../storage/errors.ts';
import { readDowntimeFault, remainingDowntimeMs } from '../supervisor/downtime-note.ts';
import { identifyProcess } from '../supervisor/process-identity.ts';
import { findProcessByPidFile } from '../supervisor/run-records.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { callNodeAdmin } from './ask-node.ts';
import type { NodeFolder } from './node-folders.ts';
import { resolveAddresses } from './packets/addresses.ts';
import { injectPacketFault, listPacketFaults } from './packets/packet-faults.ts';
import { activePauseFaultOf } from './pauses.ts';

const timeoutMs = 5_000;

/** Gives the fault to the kernel or to the node. */
export async function injectFault(folder: NodeFolder, lease: FaultLease, aim?: PacketMatch): Promise<ActiveFault> {
  const given = lease.fault;
  const fault = 'networks' in given ? { ...given, networks: await resolveAddresses(given.networks) } : given;
  const inKernel = asKernelFault(fault);
  return inKernel
    ? injectPacketFault(folder, { ...lease, fault: inKernel }, aim)
    : injectInNode(folder, { ...lease, fault });
}

async function injectInNode(folder: NodeFolder, lease: FaultLease): Promise<ActiveFault> {
  const needsSupervisor = folder.keeper === 'supervisor' && faultEndsProcess(lease.fault.kind);
  if (needsSupervisor && !(await findProcessByPidFile(folder.nodeDir, 'supervisor'))) {
    const message = `node ${folder.nodeId} has no supervisor, so nothing would start it after the fault`;
    throw callFailedError('refused', message, 'start the node to give it a supervisor, then try again');
  }
  return callNodeAdmin(folder, { call: 'injectFault', params: lease, timeoutMs });
}

export async function healFaultInNode(folder: NodeFolder, faultId: string): Promise<AgentResult<'healFault'>> {
  if (await endDowntimeFault(folder, faultId)) return { healed: true };
  if (await activePauseFaultOf(folder))
    throw callFailedError(
      'refused',
      `node ${folder.nodeId} is paused and cannot heal faults now`,
      'end the pause first',
    );
  try {
    return await callNodeAdmin(folder, { call: 'healFault', params: { faultId }, timeoutMs });
  } catch (error) {
    // A failing disk may have ended the process meanwhile.
    if (await endDowntimeFault(folder, faultId)) return { healed: true };
    throw error;
  }
}

export async function listFaults(folder: NodeFolder): Promise<AgentResult<'listFaults'>> {
  const onHost = async () => [...(await downtimeFaultsOf(folder)), ...(await listPacketFaults(folder))];
  const pause = await activePauseFaultOf(folder);
  if (pause) return { faults: [pause, ...(await onHost())], isComplete: false };
  try {
    const { faults } = await callNodeAdmin(folder, { call: 'listFaults', params: {}, timeoutMs });
    return { faults: [...faults, ...(await onHost())], isComplete: true };
  } catch (error) {
    const faults = await onHost();
    const kind = error instanceof CallFailedError ? error.callError.kind : null;
    if (faults.length === 0) throw error;
    return { faults, isComplete: kind === 'notRunning' || kind === 'starting' };
  }
}

/** The fault that keeps the node down or crashing, if there is one. */
export async function downtimeFaultsOf(folder: NodeFolder): Promise<ActiveFault[]> {
  const note = await readDowntimeFault(folder.downtimePath);
  if (note === null) return [];
  const { faultId, fault, node } = note;
  const hasBitten = identifyProcess(node.pid)?.startTime !== node.startTime;
  return [{ faultId, fault, remainingMs: remainingDowntimeMs(note), droppedMessages: 0, hasBitten }];
}

/** False if there is no downtime fault, or if its ID is not `faultId`. */
export async function endDowntimeFault({ downtimePath }: NodeFolder, faultId?: string): Promise<boolean> {
  const note = await readDowntimeFault(downtimePath);
  if (note === null || (faultId !== undefined && note.faultId !== faultId)) return false;
  // Use `unlink`, not `rm`: it stays a single system call, even if the node's user replaces the file with something else.
  await unlink(downtimePath).catch(nullIfMissing);
  return true;
}
