/** The kernel forgets a drive that is gone, and a card's earlier speed. This takes them from the reading before. Pure. */
import { type Card, type Devices, type Layer, layersBelow } from '../../contract/devices.ts';

const BURST_ENDS_MS = 600_000;

/** `before` is the last result of this function. */
export function withMemory(now: Devices, before: Devices | null, nowUnixMs: number): Devices {
  if (before === null) return now;
  const cards = now.cards.map((card) => cardWithMemory(card, before.cards, nowUnixMs));
  return { ...now, layers: withLostDrives(now.layers, before.layers), cards: withLostLegs(cards, before.cards) };
}

function withLostDrives(now: readonly Layer[], before: readonly Layer[]): Layer[] {
  const earlier = (layer: Layer) => before.find(({ kind, name }) => kind === layer.kind && name === layer.name);
  const layers = now.map((layer) => {
    const then = layer.state === 'missing' ? earlier(layer) : undefined;
    return then ? { ...layer, serial: then.serial, detail: then.detail } : { ...layer };
  });
  // From the drives upwards, so that a lost drive goes under the array that had it.
  for (const layer of layers.toReversed()) {
    const then = earlier(layer);
    const drives = drivesBelow(layers, layer);
    // A tool that stops answering has mended nothing.
    if (layer.state === 'unknown' && then?.state === 'degraded' && isSameMembers(drives, drivesBelow(before, then)))
      layer.state = 'degraded';
    const lost = then ? lostDrives(layer, drives, drivesBelow(before, then)) : [];
    if (lost.length === 0) continue;
    if (layer.state === 'online' || layer.state === 'unknown') layer.state = 'degraded';
    const missing = lost.map((drive): Layer => ({ ...drive, state: 'missing', depth: layer.depth + 1 }));
    const unnamed = drives.find(({ state, serial }) => state === 'missing' && serial === undefined);
    if (unnamed && lost.length === 1) Object.assign(unnamed, missing[0], { depth: unnamed.depth });
    else layers.splice(layers.indexOf(layer) + 1, 0, ...missing);
  }
  return layers;
}

function lostDrives({ kind, state }: Layer, now: readonly Layer[], before: readonly Layer[]): Layer[] {
  // multipathd drops a lost path, and the rest looks whole. Paths share a serial number, and a boot renames them.
  if (kind === 'multipath')
    return before
      .filter((one) => !now.some(({ name }) => name === one.name))
      .slice(0, Math.max(0, before.length - now.length));
  if (state !== 'degraded' && state !== 'rebuilding' && state !== 'failed') return [];
  return before.filter((one) => !now.some(({ serial, name }) => (serial ?? name) === (one.serial ?? one.name)));
}

function isSameMembers(now: readonly Layer[], before: readonly Layer[]): boolean {
  return before.every(({ name, state }, at) => name === now[at]?.name && state === now[at].state);
}

function drivesBelow(layers: readonly Layer[], layer: Layer): Layer[] {
  return layersBelow(layers, layer).filter(({ kind }) => kind === 'drive');
}

function cardWithMemory(card: Card, before: readonly Card[], nowUnixMs: number): Card {
  const then = before.find(({ name }) => name === card.name);
  if (then === undefined) return card;
  const lasting = then.burst && nowUnixMs - then.burst.lastAtUnixMs < BURST_ENDS_MS ? then.burst : undefined;
  const added = card.errors - then.errors;
  return {
    ...card,
    bestSpeed: Math.max(card.speed ?? 0, then.bestSpeed ?? 0) || null,
    burst: added > 0 ? { errors: (lasting?.errors ?? 0) + added, lastAtUnixMs: nowUnixMs } : lasting,
  };
}

/** A card that dies leaves its bond. It counts as missing until the bond has as many legs again. */
function withLostLegs(now: readonly Card[], before: readonly Card[]): Card[] {
  const lost = [...Map.groupBy(now, ({ bond }) => bond)].flatMap(([bond, legs]) => {
    const then = bond === undefined ? [] : before.filter((card) => card.bond === bond);
    return then.length > legs.length ? then.filter((card) => !legs.some(({ name }) => name === card.name)) : [];
  });
  const others = now.filter((card) => !lost.some(({ name }) => name === card.name));
  return [...others, ...lost.map((card): Card => ({ ...card, link: 'missing', speed: null, burst: undefined }))];
}
