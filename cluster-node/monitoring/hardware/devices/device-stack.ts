/** A device stack lists a storage layer, followed by all layers beneath it. Pure. */
import type { StorageLayer } from '../../../shared/contract/host/devices.ts';
import type { KernelRoots } from '../../metrics/kernel-files.ts';
import type { RunStorageTool } from './storage-tools.ts';

export type DeviceStack = readonly [top: StorageLayer, ...below: StorageLayer[]];
export type LayerState = Pick<StorageLayer, 'state' | 'progressRatio' | 'why'>;

export const OPAQUE_LAYER_STATE: LayerState = {
  state: 'unknown',
  why: 'Synod does not read the state of this kind of device',
};

export interface DeviceSources extends KernelRoots {
  readonly ask: RunStorageTool;
}

export function deviceStackOf(top: Omit<StorageLayer, 'depth'>, members: readonly DeviceStack[] = []): DeviceStack {
  return [{ ...top, depth: 0 }, ...members.flat().map((layer) => ({ ...layer, depth: layer.depth + 1 }))];
}

export function missingDrive(name = 'not found at boot'): DeviceStack {
  return deviceStackOf({ kind: 'drive', name, state: 'missing' });
}

/** Gives a member the state that its array reports. A vanished drive stays missing. */
export function withLayerState([top, ...below]: DeviceStack, state: StorageLayer['state'] | undefined): DeviceStack {
  return [state === undefined || top.state === 'missing' ? top : { ...top, state }, ...below];
}

/** Whether the stack has lost a drive and has no redundancy to cover the loss. */
export function hasUncoveredDriveLoss(chain: DeviceStack): boolean {
  return chain.find(({ state }) => ['missing', 'degraded', 'rebuilding'].includes(state))?.state === 'missing';
}
