/** Labels of hosts, such as `rack=r1`. Each names a failure domain: hosts that can fail together. */
import * as z from 'zod';
import { hostLabelValueSchema } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';

export const MAX_HOST_LABELS = 8;

export const labelKeySchema = z
  .string()
  .regex(
    /^[a-z][a-z0-9_-]{0,31}$/,
    'a key must be a lower-case letter followed by up to 31 more letters, digits, "_" or "-"',
  );

export const labelsSchema = z
  .record(labelKeySchema, hostLabelValueSchema)
  .refine(
    (labels) => Object.keys(labels).length <= MAX_HOST_LABELS,
    `a host can have at most ${MAX_HOST_LABELS} labels`,
  );
export type Labels = z.infer<typeof labelsSchema>;

/** An absent key stays as it is, and null removes it. */
export const labelsChangeSchema = z.record(labelKeySchema, hostLabelValueSchema.nullable());
export type LabelsChange = z.infer<typeof labelsChangeSchema>;

export interface Labelled {
  readonly labels?: Labels | undefined;
}

/** undefined: the label is not set. */
export function labelOf({ labels = {} }: Labelled, key: string): string | undefined {
  return Object.hasOwn(labels, key) ? labels[key] : undefined;
}

/** All label keys in use: site, rack, and then the others by name. */
export function labelKeysOf(all: readonly Labelled[]): string[] {
  const keys = new Set(all.flatMap(({ labels = {} }) => Object.keys(labels)).sort());
  return [...new Set([...['site', 'rack'].filter((key) => keys.has(key)), ...keys])];
}

/** Sorted by value. Items without the label are left out. */
export function groupByLabel<T extends Labelled>(all: readonly T[], key: string): { value: string; members: T[] }[] {
  return [...Map.groupBy(all, (one) => labelOf(one, key))]
    .flatMap(([value, members]) => (value === undefined ? [] : [{ value, members }]))
    .sort((a, b) => a.value.localeCompare(b.value, 'en', { numeric: true }));
}

/** undefined: no label is left. */
export function applyLabelsChange(before: Labels | undefined, change: LabelsChange): Labels | undefined {
  const left = Object.entries({ ...before, ...change }).flatMap(([key, value]) =>
    value === null ? [] : [[key, value] as const],
  );
  return left.length === 0 ? undefined : Object.fromEntries(left);
}

/** "site=a", "rack=r1". */
export function formatLabels(one: Labelled): string[] {
  return labelKeysOf([one]).map((key) => `${key}=${labelOf(one, key)}`);
}

/** Reads `KEY=VALUE`s, separated by commas or spaces. Case does not matter. Returns a sentence if one is wrong. */
export function parseLabelList(text: string): Labels | string {
  const found = new Map<string, string>();
  for (const word of text.toLowerCase().match(/[^\s,]+/g) ?? []) {
    const [, key, value] = /^([^=]*)=(.*)$/.exec(word) ?? [];
    if (key === undefined || value === undefined) return `write "${word}" as KEY=VALUE, such as rack=r1`;
    const { error } = z.tuple([labelKeySchema, hostLabelValueSchema]).safeParse([key, value]);
    if (error) return `"${word}" is not a valid label: ${error.issues[0]?.message}`;
    if ((found.get(key) ?? value) !== value) return `${key} is specified twice`;
    found.set(key, value);
  }
  return found.size > MAX_HOST_LABELS ? `a host can have at most ${MAX_HOST_LABELS} labels` : Object.fromEntries(found);
}
