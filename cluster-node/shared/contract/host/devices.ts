/** The storage devices under a node's data, and the host's network cards. */
import * as z from 'zod';
import { formatPercent } from '../common/wording.ts';

export const DEVICE_POLL_INTERVAL_MS = 15_000;

export const storageLayerKinds = {
  fileSystem: 'file system',
  btrfs: 'btrfs',
  pool: 'ZFS pool',
  vdev: 'vdev',
  lvm: 'LVM volume',
  luks: 'encrypted device',
  md: 'array',
  multipath: 'multipath device',
  partition: 'partition',
  drive: 'drive',
  other: 'device',
} as const;

export const storageLayerStates = {
  online: { level: 'ok', text: 'online' },
  unknown: { level: 'unknown', text: 'unknown' },
  /** The array is resynchronising with all members present, for example when it is new or after a power cut. */
  syncing: { level: 'warn', text: 'being synchronised' },
  errors: { level: 'warn', text: 'online, with errors' },
  rebuilding: { level: 'bad', text: 'being rebuilt' },
  degraded: { level: 'bad', text: 'degraded' },
  /** The layer has errors that its redundancy could not repair. */
  corrupt: { level: 'bad', text: 'corrupted' },
  readOnly: { level: 'bad', text: 'read-only' },
  failed: { level: 'bad', text: 'failed' },
  missing: { level: 'bad', text: 'missing' },
} as const;

const keyOf = <Key extends string>(table: Record<Key, unknown>) => z.enum(Object.keys(table) as Key[]);

const storageLayerSchema = z.object({
  /** 0 for the file system. Each layer is followed by its underlying layers, which have greater depths. */
  depth: z.number().int().min(0),
  kind: keyOf(storageLayerKinds).catch('other'),
  name: z.string(),
  /** As the kernel sees it. SMART is judged separately. */
  state: keyOf(storageLayerStates).catch('unknown'),
  /** A RAID level, a drive's model, or a pool's number of data errors. */
  detail: z.string().optional(),
  serial: z.string().optional(),
  progressRatio: z.number().optional(),
  /** Why the layer's state is unknown. */
  why: z.string().optional(),
});
export type StorageLayer = z.infer<typeof storageLayerSchema>;

const networkCardSchema = z.object({
  name: z.string(),
  /** `missing`: the card has disappeared from its bond. `unused`: it is down, and an operator has accepted that. */
  link: z.enum(['up', 'down', 'missing', 'unused']),
  bond: z.string().optional(),
  /** The card counts as down although it has a carrier, because LACP does not let it carry traffic. */
  isOutsideAggregator: z.boolean().optional(),
  /** In Mbit/s: now, and the highest that the node has seen. null: the card does not say. */
  speed: z.number().nullable(),
  bestSpeed: z.number().nullable(),
  /** Packets with errors since boot, in both directions. */
  errors: z.number(),
  /** The current burst of errors. Ten minutes without an error end a burst. */
  burst: z.object({ errors: z.number(), lastAtUnixMs: z.number() }).optional(),
});
export type NetworkCard = z.infer<typeof networkCardSchema>;

export const hostDevicesSchema = z.object({
  dataDir: z.string(),
  layers: z.array(storageLayerSchema),
  cards: z.array(networkCardSchema),
  /** When an agent began to read the devices, on the host's clock. */
  readAtUnixMs: z.number().optional(),
});
export type HostDevices = z.infer<typeof hostDevicesSchema>;

/** All the layers that underlie `layer`. */
export function storageLayersBelow(layers: readonly StorageLayer[], layer: StorageLayer): StorageLayer[] {
  const after = layers.slice(layers.indexOf(layer) + 1);
  const end = after.findIndex(({ depth }) => depth <= layer.depth);
  return end < 0 ? after : after.slice(0, end);
}

export function storageLayerName({ kind, name }: StorageLayer): string {
  return `${storageLayerKinds[kind]} ${name}`;
}

export function storageLayerDetails({ detail, serial }: StorageLayer): string {
  return [detail, serial && `serial number ${serial}`].filter(Boolean).join(', ');
}

export function describeStorageLayerState({ state, progressRatio }: StorageLayer): string {
  return `${storageLayerStates[state].text}${progressRatio === undefined ? '' : `, ${formatPercent(progressRatio)} done`}`;
}

export function formatLinkSpeed(mbitPerSecond: number): string {
  return mbitPerSecond < 1000 ? `${mbitPerSecond} Mbit/s` : `${mbitPerSecond / 1000} Gbit/s`;
}
