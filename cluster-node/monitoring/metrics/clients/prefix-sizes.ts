/** Adds up the sizes of all keys by prefix, in slices so that clients hardly wait. The store may change meanwhile. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type PrefixSizes, rankRows } from '../../../shared/contract/clients/traffic.ts';
import type { KeyValueMachine } from '../../../kv/machine.ts';
import { prefixOfKey } from './prefix.ts';

/** About a millisecond. */
const KEYS_PER_SLICE = 1000;
const MAX_PREFIXES = 10_000;
const MAX_ROWS = 100;

type Row = PrefixSizes[number];

/** All but the largest prefixes are in one last row. */
export async function prefixSizes(machine: Pick<KeyValueMachine, 'walkSizes'>): Promise<PrefixSizes> {
  const rows = new Map<string, Row>();
  const rest: Row = { prefix: null, keys: 0, bytes: 0 };
  const trim = (): Row[] => {
    const all = rankRows([...rows.values()], ({ bytes }) => bytes);
    for (const { prefix, keys, bytes } of all.splice(MAX_ROWS)) {
      rows.delete(prefix ?? '');
      rest.keys += keys;
      rest.bytes += bytes;
    }
    return all;
  };
  let seen = 0;
  for (const { key, bytes } of machine.walkSizes()) {
    if (key !== null) {
      const prefix = prefixOfKey(key);
      // Trimming loses little: keys come in order, so most prefixes are complete when the next one begins.
      if (!rows.has(prefix) && rows.size >= MAX_PREFIXES) trim();
      const row = rows.get(prefix) ?? { prefix, keys: 0, bytes: 0 };
      rows.set(prefix, row);
      row.keys += 1;
      row.bytes += bytes;
    }
    if (++seen % KEYS_PER_SLICE === 0) await nextTurn();
  }
  const largest = trim();
  return rest.keys === 0 ? largest : [...largest, rest];
}
