/** LVM, LUKS and multipath. The lines of `dmsetup status` are in Documentation/admin-guide/device-mapper. */
import type { Layer } from '../../../shared/contract/host/devices.ts';
import { inTurn, kernelText } from '../../metrics/kernel-files.ts';
import {
  type Chain,
  chainOf,
  lacksDrive,
  type LayerState,
  missingDrive,
  OPAQUE,
  type Sources,
  withState,
} from './chain.ts';

/** Keyed by the first word of a device's UUID. */
const kinds: Readonly<Record<string, Layer['kind']>> = {
  LVM: 'lvm',
  CRYPT: 'luks',
  mpath: 'multipath',
  part: 'partition',
};
/** Keyed by a leg's character in the status of a RAID or a mirror. Any other means that it has failed. */
const legStates: Readonly<Record<string, Layer['state']>> = { A: 'online', a: 'syncing', R: 'errors' };
const UNANSWERED: LayerState = {
  state: 'unknown',
  why: '`dmsetup status` returned nothing (it needs root or the system installation mode), so only missing drives are detected',
};

/** `members` are keyed by the kernel's names. */
export async function mappedChain(
  folder: string,
  members: ReadonlyMap<string, Chain>,
  sources: Sources,
): Promise<Chain> {
  const mapped = await kernelText(`${folder}/dm/name`);
  const kind = kinds[/^(LVM|CRYPT|mpath|part)/.exec(await kernelText(`${folder}/dm/uuid`))?.[0] ?? ''] ?? 'other';
  // LVM puts this in the place of a drive that it does not find at boot.
  if (kind === 'lvm' && /-missing_\d+_\d+$/.test(mapped)) return missingDrive();
  const name = kind === 'lvm' ? volumeName(mapped) : mapped;
  const legs = [...members.values()].filter((one) => legNumber(one) >= 0).sort((a, b) => legNumber(a) - legNumber(b));
  const isOpaque = kind === 'other' || [...members.values()].some(([one]) => /_[tcv]data$/.test(one.name));
  if (isOpaque) return chainOf({ kind, name, ...OPAQUE }, [...members.values()]);
  if (kind !== 'multipath' && legs.length === 0) return chainOf({ kind, name, state: 'online' }, [...members.values()]);
  const status = (await sources.ask('dmsetup')).split('\n').find((line) => line.startsWith(`${mapped}: `));
  if (kind !== 'multipath') return mirrorChain(name, legs, status ?? '');
  const paths = await inTurn([...members], async ([path, chain]) => {
    const number = await kernelText(`${sources.sys}/class/block/${path}/dev`);
    return withState(chain, status?.includes(` ${number} F `) ? 'failed' : undefined);
  });
  return chainOf({ kind, name, ...multipathState(paths, status !== undefined) }, paths);
}

/** "vg-1/data" for "vg--1-data". */
function volumeName(mapped: string): string {
  return mapped.replace(/^((?:[^-]|--)+)-(?!-)/, '$1/').replaceAll('--', '-');
}

function legNumber([{ name }]: Chain): number {
  return Number(/_[rm]image_(\d+)$/.exec(name)?.[1] ?? -1);
}

function multipathState(paths: readonly Chain[], hasStatus: boolean): LayerState {
  const lost = paths.filter(([{ state }]) => state === 'failed' || state === 'missing');
  if (lost.length === paths.length) return { state: 'failed' };
  if (lost.length > 0) return { state: 'degraded' };
  return hasStatus ? { state: 'online' } : UNANSWERED;
}

function mirrorChain(name: string, legs: readonly Chain[], status: string): Chain {
  const found =
    / raid (?<detail>\S+) \d+ (?<health>\S+) (?<done>\d+)\/(?<total>\d+)/.exec(status) ??
    / (?<detail>mirror) .* (?<done>\d+)\/(?<total>\d+) 1 (?<health>\S+)/.exec(status);
  const { detail, health = '', done, total } = found?.groups ?? {};
  const states = Array.from(health, (character) => legStates[character] ?? 'failed');
  const state: LayerState = legs.some(lacksDrive)
    ? { state: 'degraded' }
    : mirrorState(states, Number(done) / Number(total));
  // A repair or a split can leave gaps in the numbers.
  const members = legs.map((leg, at) => withState(leg, states[legs.length === states.length ? at : legNumber(leg)]));
  return chainOf({ kind: 'lvm', name, detail, ...state }, members);
}

function mirrorState(legs: readonly Layer['state'][], progressRatio: number): LayerState {
  if (legs.length === 0) return UNANSWERED;
  if (legs.includes('failed')) return { state: 'degraded' };
  if (!legs.includes('syncing')) return { state: 'online' };
  return { state: legs.includes('online') ? 'rebuilding' : 'syncing', progressRatio };
}
