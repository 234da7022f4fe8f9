/** The kernel forgets removed drives and a card's earlier speed. This restores them from the last reading. Pure. */
import {
  type NetworkCard,
  type HostDevices,
  type StorageLayer,
  storageLayersBelow,
} from '../../../shared/contract/host/devices.ts';
import { drivesAtFault } from '../../../shared/judgement/device-problems.ts';

const BURST_ENDS_MS = 600_000;

/** `before` is the last result of this function. */
export function mergeDeviceHistory(now: HostDevices, before: HostDevices | null, nowUnixMs: number): HostDevices {
  if (before === null) return now;
  const cards = now.cards.map((card) => cardWithMemory(card, before.cards, nowUnixMs));
  return { ...now, layers: withLostDrives(now.layers, before.layers), cards: withLostLegs(cards, before.cards) };
}

/** What is remembered once an operator has accepted this reading. */
export function acceptedDeviceBaseline(now: HostDevices): HostDevices {
  return {
    ...now,
    cards: now.cards.map((card) => (card.bond && card.link === 'down' ? { ...card, link: 'unused' } : card)),
  };
}

function withLostDrives(now: readonly StorageLayer[], before: readonly StorageLayer[]): StorageLayer[] {
  const earlier = (layer: StorageLayer) =>
    before.findLast(({ kind, name }) => kind === layer.kind && name === layer.name);
  const layers = now.map((layer) => {
    const then = layer.state === 'missing' ? earlier(layer) : undefined;
    return then ? { ...layer, serial: then.serial, detail: then.detail } : { ...layer };
  });
  // Work from the drives upwards, so that a lost drive is attached to the array that contained it.
  for (const layer of layers.toReversed()) {
    const then = earlier(layer);
    if (then === undefined) continue;
    const [drives, drivesThen] = [drivesBelow(layers, layer), drivesBelow(before, then)];
    if (layer.state === 'unknown')
      keepTrouble([layer, ...storageLayersBelow(layers, layer)], [then, ...storageLayersBelow(before, then)]);
    // Whether a sync restores redundancy depends on the layer's previous state.
    if (layer.state === 'syncing' && (then.state === 'degraded' || then.state === 'rebuilding'))
      layer.state = 'rebuilding';
    const lost = lostDrives(layer, drives, drivesThen);
    const hasGrown = then.state === 'syncing' || (then.state === 'online' && drives.length > drivesThen.length);
    if (
      layer.state === 'rebuilding' &&
      hasGrown &&
      lost.length === 0 &&
      drivesAtFault(storageLayersBelow(layers, layer)).length === 0
    )
      layer.state = 'syncing';
    if (lost.length === 0) continue;
    if (layer.state === 'online' || layer.state === 'unknown') layer.state = 'degraded';
    const missing = lost.map((drive): StorageLayer => ({ ...drive, state: 'missing', depth: layer.depth + 1 }));
    const unnamed = drives.find(({ state, serial }) => state === 'missing' && serial === undefined);
    if (unnamed && lost.length === 1) Object.assign(unnamed, missing[0], { depth: unnamed.depth });
    else layers.splice(layers.indexOf(layer) + 1, 0, ...missing);
  }
  return layers;
}

function lostDrives(
  { kind, state }: StorageLayer,
  now: readonly StorageLayer[],
  before: readonly StorageLayer[],
): StorageLayer[] {
  // multipathd drops a lost path, so the device looks healthy. Paths share a serial number and a reboot renames them, so
  // compare their counts.
  if (kind === 'multipath')
    return before
      .filter((one) => !now.some(({ name }) => name === one.name))
      .slice(0, Math.max(0, before.length - now.length));
  if (state !== 'degraded' && state !== 'rebuilding' && state !== 'failed') return [];
  return before.filter((one) => !now.some(({ serial, name }) => (serial ?? name) === (one.serial ?? one.name)));
}

/** Keeps known problems while a tool does not answer. Modifies `now`. Both lists begin with the same layer. */
function keepTrouble(now: readonly StorageLayer[], before: readonly StorageLayer[]): void {
  const present = before.filter(({ state }) => state !== 'missing');
  const wasReportedByTool = present.some(({ state }) => state === 'failed' || state === 'rebuilding');
  if (!wasReportedByTool || now.some(({ name }, at) => name !== present[at]?.name)) return;
  for (const [at, layer] of now.entries()) layer.state = present[at]?.state ?? layer.state;
}

function drivesBelow(layers: readonly StorageLayer[], layer: StorageLayer): StorageLayer[] {
  return storageLayersBelow(layers, layer).filter(({ kind }) => kind === 'drive');
}

function cardWithMemory(card: NetworkCard, before: readonly NetworkCard[], nowUnixMs: number): NetworkCard {
  const then = before.find(({ name }) => name === card.name);
  if (then === undefined) return card;
  const lasting = then.burst && nowUnixMs - then.burst.lastAtUnixMs < BURST_ENDS_MS ? then.burst : undefined;
  const added = card.errors - then.errors;
  return {
    ...card,
    link: card.link === 'down' && then.link === 'unused' ? 'unused' : card.link,
    bestSpeed: Math.max(card.speed ?? 0, then.bestSpeed ?? 0) || null,
    burst: added > 0 ? { errors: (lasting?.errors ?? 0) + added, lastAtUnixMs: nowUnixMs } : lasting,
  };
}

/**
 * The kernel removes a dead card from its bond. The card counts as missing until the bond is back to its previous
 * number of legs.
 */
function withLostLegs(now: readonly NetworkCard[], before: readonly NetworkCard[]): NetworkCard[] {
  const lost = [...Map.groupBy(now, ({ bond }) => bond)].flatMap(([bond, legs]) => {
    const then = bond === undefined ? [] : before.filter((card) => card.bond === bond);
    return then.length > legs.length ? then.filter((card) => !legs.some(({ name }) => name === card.name)) : [];
  });
  const others = now.filter((card) => !lost.some(({ name }) => name === card.name));
  return [
    ...others,
    ...lost.map(
      (card): NetworkCard => ({
        ...card,
        link: 'missing',
        speed: null,
        burst: undefined,
        isOutsideAggregator: undefined,
      }),
    ),
  ];
}
