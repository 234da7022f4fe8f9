/** Judges the storage devices under the data, and the network cards. */
import {
  type NetworkCard,
  formatLinkSpeed,
  type StorageLayer,
  storageLayerDetails,
  storageLayerName,
  storageLayersBelow,
  describeStorageLayerState,
  storageLayerStates,
} from '../contract/host/devices.ts';
import { formatList } from '../contract/common/wording.ts';
import type { HostProblem } from './host-problems.ts';

/** Fewer errors than this are ignored, because plugging in a cable causes a few. */
const MANY_ERRORS = 10;
const MAX_NAMED_DRIVES = 3;
const ACCEPT = "If that is intended, accept the host's hardware changes.";

const repairs: Readonly<Partial<Record<StorageLayer['kind'], (name: string) => string>>> = {
  md: (name) => `Replace the drive, then run \`mdadm /dev/${name} --add DEVICE\`.`,
  lvm: (name) =>
    `Replace the drive, then run \`vgextend ${name.split('/')[0]} DEVICE\` and \`lvconvert --repair ${name}\`.`,
  btrfs: () =>
    'Replace the drive with `btrfs replace start ID DEVICE MOUNT`. If it works again, scrub and run `btrfs device stats -z MOUNT`.',
  pool: (name) => `See \`zpool status ${name}\`, and replace the drive with \`zpool replace\`.`,
  multipath: () => `Check the cables and adapters of its paths: \`multipath -ll\`. ${ACCEPT}`,
};

/**
 * One problem for each unhealthy layer, unless a layer above it is at least as bad. For example, a mirror's problem
 * covers its drives.
 */
export function storageLayerProblems(layers: readonly StorageLayer[]): HostProblem[] {
  const reasons = new Map<string, HostProblem>();
  const covered = new Set<StorageLayer>();
  for (const layer of layers) {
    const { level } = storageLayerStates[layer.state];
    // Skip file systems: the rule for disks reports a read-only file system, which also stops the node.
    if (level === 'ok' || level === 'unknown' || layer.kind === 'fileSystem' || covered.has(layer)) continue;
    const below = storageLayersBelow(layers, layer);
    for (const one of below) if (level === 'bad' || storageLayerStates[one.state].level !== 'bad') covered.add(one);
    const subject = storageLayerName(layer);
    reasons.set(subject, { level, subject, text: describe(layer, below), nextStep: adviceOn(layer) });
  }
  return [...reasons.values()];
}

function describe(layer: StorageLayer, below: readonly StorageLayer[]): string {
  const isMember = repairs[layer.kind] === undefined;
  const drives = new Set(
    drivesAtFault(isMember ? [layer, ...below] : below).map((drive) =>
      describeDrive(drive, layer.kind === 'multipath' ? 'path' : 'drive'),
    ),
  );
  const own = layer.state === 'failed' ? 'has failed' : `is ${describeStorageLayerState(layer)}`;
  const first = layer.kind === 'drive' ? [] : [`It stores node data and ${own}.`];
  const more = drives.size > MAX_NAMED_DRIVES ? [`${drives.size} drives are affected.`] : [];
  const errors = layer.kind === 'pool' && layer.detail ? [`ZFS reports ${layer.detail}.`] : [];
  return [...first, ...errors, ...[...drives].slice(0, MAX_NAMED_DRIVES), ...more].join(' ');
}

/** Each returned drive has the state of the array member that is stored on it. */
export function drivesAtFault(layers: readonly StorageLayer[]): StorageLayer[] {
  const isAtFault = ({ state }: StorageLayer) => state === 'failed' || state === 'missing' || state === 'errors';
  return layers.filter(isAtFault).flatMap((layer) => {
    const below = storageLayersBelow(layers, layer);
    const drives = below.some(isAtFault) ? [] : [layer, ...below].filter(({ kind }) => kind === 'drive');
    return drives.map((drive) => ({ ...drive, state: layer.state }));
  });
}

function describeDrive(drive: StorageLayer, noun: string): string {
  const what = drive.state === 'missing' ? 'is missing' : drive.state === 'failed' ? 'has failed' : 'has errors';
  // A replacement drive may have taken a missing drive's name.
  return `The ${noun} ${drive.state === 'missing' ? 'that was ' : ''}${drive.name}${storageLayerDetails(drive) && ` (${storageLayerDetails(drive)})`} ${what}.`;
}

function adviceOn({ kind, name, state }: StorageLayer): string {
  if (state === 'corrupt')
    return `List the damaged files with \`zpool status -v ${name}\`. If any is in the data directory, replace the node. Restore or delete the others, then run \`zpool scrub ${name}\`.`;
  if (state === 'rebuilding' || state === 'syncing')
    return 'Wait until that has finished, and do not remove another drive until then.';
  const repair = state === 'failed' && kind !== 'multipath' ? undefined : repairs[kind]?.(name);
  return repair ?? 'See the kernel log (`dmesg`), and replace the drive. If the data is lost, replace the node.';
}

export function networkCardProblems(cards: readonly NetworkCard[]): HostProblem[] {
  const ofBonds = [...Map.groupBy(cards, ({ bond }) => bond)].flatMap(([bond, legs]): HostProblem[] => {
    const lost = legs.filter(({ link }) => link === 'down' || link === 'missing');
    if (bond === undefined || lost.length === 0) return [];
    const which = lost.map(describeLostLeg);
    const text = `It has ${legs.filter(({ link }) => link === 'up').length} of its ${legs.length} links: ${formatList(which)}.`;
    const names = formatList(lost.map(({ name }) => name));
    const check = lost.every(({ isOutsideAggregator }) => isOutsideAggregator)
      ? `Compare the LACP settings of the switch port of ${names} with \`/proc/net/bonding/${bond}\`.`
      : `Check the network interface, the cable and the switch port of ${names}.`;
    return [{ level: 'bad', subject: `bond ${bond}`, text, nextStep: `${check} ${ACCEPT}` }];
  });
  return [...ofBonds, ...cards.flatMap(cardReasons)];
}

function describeLostLeg({ name, link, isOutsideAggregator }: NetworkCard): string {
  if (isOutsideAggregator) return `${name} is outside the active LACP aggregator`;
  return `${name} ${link === 'down' ? 'has no link' : 'has left the bond'}`;
}

function cardReasons({ name, speed, bestSpeed, burst }: NetworkCard): HostProblem[] {
  const found: HostProblem[] = [];
  const say = (text: string, nextStep: string) =>
    found.push({ level: 'warn', subject: `card ${name}`, card: name, text, nextStep });
  if (speed !== null && bestSpeed !== null && speed < bestSpeed)
    say(
      `It runs at ${formatLinkSpeed(speed)}, down from ${formatLinkSpeed(bestSpeed)}.`,
      `Check its cable and its switch port. ${ACCEPT}`,
    );
  if (burst !== undefined && burst.errors >= MANY_ERRORS)
    say(
      `Its error count is rising: ${burst.errors} recent packet errors.`,
      `List the errors with \`ip -s -s link show ${name}\`, and check the cable and MTU.`,
    );
  return found;
}
