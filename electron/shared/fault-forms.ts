/** Reads a fault's settings as people type them into the console's forms and the command line's options. */
import { faultTitle } from '../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultSetting } from '../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultDescriptionOf,
  type FaultKindName,
  faultKinds,
  faultSettings,
  type FaultSettingName,
} from '../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { faultClientsSchema } from '../../cluster-node/shared/contract/faults/fault-traffic.ts';
import {
  parseBandwidthInput,
  parseDurationInput,
  parsePercentInput,
  parseSizeInput,
  type ParseFailure,
} from '../contract/basics/quantities.ts';

/** `worth`: the value of one default unit, in the unit of the field. */
const units: Record<FaultSetting['unit'], { bare: string; worth: number; quantity: string }> = {
  ms: { bare: 'ms', worth: 1, quantity: 'duration' },
  ratio: { bare: '%', worth: 0.01, quantity: 'percent' },
  bytes: { bare: 'bytes', worth: 1, quantity: 'size' },
  bytesPerSecond: { bare: 'KiB/s', worth: 1024, quantity: 'rate' },
};

const GROUPS = ['Network, between nodes', 'Network, to clients', 'Disk', 'Process'] as const;
/** The titles of these three do not say how they differ. */
const LOSSES: Partial<Record<FaultKindName, string>> = {
  lossyLinks: ' (some, inside the node)',
  losePackets: ' (some, in the kernel)',
  dropPackets: ' (all, in the kernel)',
};

function groupOf(kind: FaultKindName): (typeof GROUPS)[number] {
  const { on, isOfDisk } = faultDescriptionOf(kind);
  if (on === 'links') return 'Network, between nodes';
  if (on === 'clients') return 'Network, to clients';
  return isOfDisk ? 'Disk' : 'Process';
}

/** The kinds of fault as a form lists them. */
export const faultChoices = GROUPS.flatMap((group) =>
  faultKinds
    .filter((kind) => groupOf(kind) === group)
    .map((value) => ({ value, group, label: `${faultTitle(value)}${LOSSES[value] ?? ''}` })),
);

/** What the help calls a value of the setting. */
export function faultSettingPlaceholder({ unit }: FaultSetting): string {
  return units[unit].quantity;
}

/** The unit of a number that is typed without one. */
export function defaultUnitOf({ unit }: FaultSetting): string {
  return units[unit].bare;
}

/** Converts a value of the setting to its default unit. */
export function inDefaultUnit({ unit }: FaultSetting, value: number): number {
  return Number((value / units[unit].worth).toFixed(1));
}

/** "1 to 99". */
export function formatSettingRange(setting: FaultSetting): string {
  return `${inDefaultUnit(setting, setting.min)} to ${inDefaultUnit(setting, setting.max)}`;
}

export function parseFaultSetting(
  { unit, min, max }: FaultSetting,
  text: string,
  bare: 'ms' | 's' = 'ms',
): number | ParseFailure {
  if (unit === 'bytes') return parseSizeInput(text, { min, max });
  if (unit === 'bytesPerSecond') return parseBandwidthInput(text, { bare: 'kib', min, max });
  return unit === 'ms'
    ? parseDurationInput(text, { bare, min, max, step: 1 })
    : parsePercentInput(text, { bare: '%', min, max });
}

export const FAULT_CLIENTS_HELP = 'affect only clients at these addresses, networks or hosts, separated by commas';
export const FAULT_LAYER_HELP =
  'whether the kernel or the node process disrupts client connections; "kernel" requires a cluster created with --place system (default: kernel if possible)';

/** An empty text is refused: a script's unset variable must not select all clients. */
export function parseClientAddresses(text: string): string[] | ParseFailure {
  const clients = text.trim().split(/\s*,\s*/);
  if (faultClientsSchema.safeParse(clients).success) return clients;
  return {
    kind: 'malformed',
    message: 'specify up to 64 addresses, networks or hosts, such as 10.0.0.7, 10.1.0.0/16, db1',
  };
}

/** The kind and the settings as fields of an action. A missing setting has its usual value. */
export function faultFields(
  kind: FaultKindName,
  given: Partial<Record<FaultSettingName, number>>,
): Record<string, unknown> {
  const fields = faultDescriptionOf(kind).settings.map((name) => {
    const { field, usual } = faultSettings[name];
    return [field, given[name] ?? usual];
  });
  return { kind, ...Object.fromEntries(fields) };
}
