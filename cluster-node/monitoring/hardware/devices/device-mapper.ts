/** LVM, LUKS and multipath. The lines of `dmsetup status` are in Documentation/admin-guide/device-mapper. */
import type { StorageLayer } from '../../../shared/contract/host/devices.ts';
import { mapSequentially, readKernelFile } from '../../metrics/kernel-files.ts';
import {
  type DeviceStack,
  deviceStackOf,
  hasUncoveredDriveLoss,
  type LayerState,
  missingDrive,
  OPAQUE_LAYER_STATE,
  type DeviceSources,
  withLayerState,
} from './device-stack.ts';

/** Keyed by the first word of a device's UUID. */
const kinds: Readonly<Record<string, StorageLayer['kind']>> = {
  LVM: 'lvm',
  CRYPT: 'luks',
  mpath: 'multipath',
  part: 'partition',
};
/** Keyed by a leg's status character in a RAID or a mirror. Any other character means that the leg has failed. */
const legStates: Readonly<Record<string, StorageLayer['state']>> = { A: 'online', a: 'syncing', R: 'errors' };
const UNANSWERED: LayerState = {
  state: 'unknown',
  why: '`dmsetup status` returned nothing (it needs root or the system installation mode), so only missing drives are detected',
};

/** `members` are keyed by the kernel's names. */
export async function deviceMapperStack(
  folder: string,
  members: ReadonlyMap<string, DeviceStack>,
  sources: DeviceSources,
): Promise<DeviceStack> {
  const mapped = await readKernelFile(`${folder}/dm/name`);
  const kind = kinds[/^(LVM|CRYPT|mpath|part)/.exec(await readKernelFile(`${folder}/dm/uuid`))?.[0] ?? ''] ?? 'other';
  // LVM substitutes such a placeholder for a drive that it does not find at boot.
  if (kind === 'lvm' && /-missing_\d+_\d+$/.test(mapped)) return missingDrive();
  const name = kind === 'lvm' ? volumeName(mapped) : mapped;
  const legs = [...members.values()].filter((one) => legNumber(one) >= 0).sort((a, b) => legNumber(a) - legNumber(b));
  const isOpaque = kind === 'other' || [...members.values()].some(([one]) => /_[tcv]data$/.test(one.name));
  if (isOpaque) return deviceStackOf({ kind, name, ...OPAQUE_LAYER_STATE }, [...members.values()]);
  if (kind !== 'multipath' && legs.length === 0)
    return deviceStackOf({ kind, name, state: 'online' }, [...members.values()]);
  const status = (await sources.ask('dmsetup')).split('\n').find((line) => line.startsWith(`${mapped}: `));
  if (kind !== 'multipath') return mirrorChain(name, legs, status ?? '');
  const paths = await mapSequentially([...members], async ([path, chain]) => {
    const number = await readKernelFile(`${sources.sys}/class/block/${path}/dev`);
    return withLayerState(chain, status?.includes(` ${number} F `) ? 'failed' : undefined);
  });
  return deviceStackOf({ kind, name, ...multipathState(paths, status !== undefined) }, paths);
}

/** "vg-1/data" for "vg--1-data". */
function volumeName(mapped: string): string {
  return mapped.replace(/^((?:[^-]|--)+)-(?!-)/, '$1/').replaceAll('--', '-');
}

function legNumber([{ name }]: DeviceStack): number {
  return Number(/_[rm]image_(\d+)$/.exec(name)?.[1] ?? -1);
}

function multipathState(paths: readonly DeviceStack[], hasStatus: boolean): LayerState {
  const lost = paths.filter(([{ state }]) => state === 'failed' || state === 'missing');
  if (lost.length === paths.length) return { state: 'failed' };
  if (lost.length > 0) return { state: 'degraded' };
  return hasStatus ? { state: 'online' } : UNANSWERED;
}

function mirrorChain(name: string, legs: readonly DeviceStack[], status: string): DeviceStack {
  const found =
    / raid (?<detail>\S+) \d+ (?<health>\S+) (?<done>\d+)\/(?<total>\d+)/.exec(status) ??
    / (?<detail>mirror) .* (?<done>\d+)\/(?<total>\d+) 1 (?<health>\S+)/.exec(status);
  const { detail, health = '', done, total } = found?.groups ?? {};
  const states = Array.from(health, (character) => legStates[character] ?? 'failed');
  const state: LayerState = legs.some(hasUncoveredDriveLoss)
    ? { state: 'degraded' }
    : mirrorState(states, Number(done) / Number(total));
  // A repair or a split can leave gaps in the numbers.
  const members = legs.map((leg, at) =>
    withLayerState(leg, states[legs.length === states.length ? at : legNumber(leg)]),
  );
  return deviceStackOf({ kind: 'lvm', name, detail, ...state }, members);
}

function mirrorState(legs: readonly StorageLayer['state'][], progressRatio: number): LayerState {
  if (legs.length === 0) return UNANSWERED;
  if (legs.includes('failed')) return { state: 'degraded' };
  if (!legs.includes('syncing')) return { state: 'online' };
  return { state: legs.includes('online') ? 'rebuilding' : 'syncing', progressRatio };
}
