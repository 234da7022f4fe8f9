import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { tryOrNull } from '../basics/attempt.ts';

/** Identifies a running system. null: unknown, as on macOS and Windows. */
export interface MachineIdentity {
  readonly bootId: string | null;
  readonly machineId: string | null;
  readonly hostname: string;
}

export function localMachineIdentity(): MachineIdentity {
  return {
    bootId: lineOf('/proc/sys/kernel/random/boot_id'),
    machineId: lineOf('/etc/machine-id'),
    hostname: hostname(),
  };
}

/** Copies of one disk image share the machine id, so the name must match too. */
export function isSameOsInstallation(
  one: Omit<MachineIdentity, 'bootId'>,
  other: Omit<MachineIdentity, 'bootId'>,
): boolean {
  return one.machineId !== null && one.machineId === other.machineId && one.hostname === other.hostname;
}

function lineOf(path: string): string | null {
  return tryOrNull(() => readFileSync(path, 'utf8').trim()) || null;
}
