/** A chain is a layer, followed by all that it lies on. Pure. */
import type { Layer } from '../../../shared/contract/host/devices.ts';
import type { KernelRoots } from '../../metrics/kernel-files.ts';
import type { AskTool } from './storage-tools.ts';

export type Chain = readonly [top: Layer, ...below: Layer[]];
export type LayerState = Pick<Layer, 'state' | 'progressRatio' | 'why'>;

export const OPAQUE: LayerState = { state: 'unknown', why: 'Synod does not read the state of this kind of device' };

export interface Sources extends KernelRoots {
  readonly ask: AskTool;
}

export function chainOf(top: Omit<Layer, 'depth'>, members: readonly Chain[] = []): Chain {
  return [{ ...top, depth: 0 }, ...members.flat().map((layer) => ({ ...layer, depth: layer.depth + 1 }))];
}

export function missingDrive(name = 'not found at boot'): Chain {
  return chainOf({ kind: 'drive', name, state: 'missing' });
}

/** Gives a member the state that its array reports. A vanished drive stays missing. */
export function withState([top, ...below]: Chain, state: Layer['state'] | undefined): Chain {
  return [state === undefined || top.state === 'missing' ? top : { ...top, state }, ...below];
}

/** Whether a drive has vanished that no redundancy within the chain covers. */
export function lacksDrive(chain: Chain): boolean {
  return chain.find(({ state }) => ['missing', 'degraded', 'rebuilding'].includes(state))?.state === 'missing';
}
