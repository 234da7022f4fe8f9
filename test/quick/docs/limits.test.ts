/** The manual's table of limits has the figures of the code. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { defaultClientBounds } from '../../../cluster-node/server/api/client-server.ts';
import { MAX_STREAMS } from '../../../cluster-node/server/api/http2/connection.ts';
import { MAX_JSON_NESTING, MAX_OBJECTS } from '../../../cluster-node/server/api/plain/gateway-json.ts';
import { MAX_MEMBER_SLOT } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  clusterSettingsSchema,
  MOST_TLS_SANS,
} from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { MAX_WINDOW_SLOTS } from '../../../cluster-node/shared/contract/cluster/held-slots.ts';
import { MAX_TXN_LEVELS } from '../../../cluster-node/kv/check.ts';
import { passphraseSchema, sealedKeysSchema } from '../../../electron/contract/adoption.ts';
import {
  LONGEST_BUNDLE_MS,
  MAX_BUNDLE_NESTING,
  MAX_PACKED_BYTES,
  MAX_UNPACKED_BYTES,
} from '../../../electron/contract/bundle.ts';
import { MAX_CLUSTER_FILE_CHARACTERS } from '../../../electron/contract/cluster-file-format.ts';
import { MAX_DRILL_CHARACTERS, MAX_SEED, MAX_SIMULATED_NODES } from '../../../electron/contract/drills.ts';
import { keySchema } from '../../../electron/contract/kv.ts';
import { MOST_LABELS } from '../../../electron/contract/labels.ts';
import { folderSchema } from '../../../electron/contract/model.ts';
import { MAX_PROBES } from '../../../electron/engine/drills/file/app-probes.ts';
import { MAX_LEADER_CHANGES } from '../../../electron/engine/drills/file/expectations.ts';
import { MAX_RATE } from '../../../electron/engine/drills/file/load.ts';
import { MAX_FILES, MAX_FOLDER_DEPTH, MAX_INVENTORY_BYTES } from '../../../electron/engine/hosts/inventory/files.ts';
import { MAX_ENTRIES, MAX_HOSTS } from '../../../electron/engine/hosts/inventory/inventory.ts';
import { MAX_VALUE_CHARACTERS } from '../../../electron/engine/hosts/inventory/login.ts';
import { MAX_INCLUDE_DEPTH } from '../../../electron/engine/hosts/ssh/config/config-files.ts';
import { MAX_LOG_BYTES } from '../../../electron/engine/state/audit/pure/cluster-log.ts';
import { MAX_VALUES } from '../../../electron/engine/state/yaml/written.ts';
import { MAX_NESTING } from '../../../electron/engine/state/yaml/yaml-tree.ts';

const page = readFileSync(new URL('../../../docs/reference/limits.md', import.meta.url), 'utf8');
const units: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  '%': 0.01,
};

/** The figures in the row that begins with `what`, in bytes, milliseconds or as ratios. */
function figuresOf(group: string, what: string): number[] {
  const rows = page.slice(page.indexOf(`\n| ${group} |`)).split('\n');
  const limit = rows.map((row) => row.split('|')).find((cells) => cells[2]?.trim().startsWith(what))?.[3] ?? '';
  const figures = [...limit.replaceAll(',', '').matchAll(/([\d.]+) (\S*)/g)];
  return figures.map(([, figure, unit = '']) => Number((Number(figure) * (units[unit] ?? 1)).toFixed(2)));
}

function rangeOf(setting: 'maxTxnOps' | 'maxRequestBytes' | 'maxConnections'): (number | null)[] {
  const { minValue, maxValue } = clusterSettingsSchema.shape[setting].unwrap();
  return [minValue, maxValue];
}

it.for([
  ['names', 'the path of a data directory', folderSchema.maxLength],
  ['audit log', "a cluster's log", MAX_LOG_BYTES],
  ['hosts', 'labels', MOST_LABELS],
  ['hosts', '`Include`', MAX_INCLUDE_DEPTH],
  ['inventories', 'hosts', MAX_HOSTS],
  ['inventories', 'all files', MAX_INVENTORY_BYTES],
  ['inventories', 'files and directories', MAX_FILES],
  ['inventories', 'directory nesting depth', MAX_FOLDER_DEPTH],
  ['inventories', 'lists', MAX_NESTING],
  ['inventories', 'values', MAX_ENTRIES],
  ['inventories', 'a variable', MAX_VALUE_CHARACTERS],
  ['nodes', 'nodes added', MAX_MEMBER_SLOT],
  ['nodes', 'nodes in the simulator', MAX_SIMULATED_NODES],
  ['keys', 'a key', keySchema.maxLength],
  ['keys', 'a request', defaultClientBounds.maxRequestBytes],
  ['transactions', 'compares', defaultClientBounds.maxTxnOps],
  ['transactions', 'nesting depth', MAX_TXN_LEVELS],
  ['settings', '`--max-txn-ops`', ...rangeOf('maxTxnOps')],
  ['settings', '`--max-request-bytes`', ...rangeOf('maxRequestBytes')],
  ['settings', '`--max-connections`', ...rangeOf('maxConnections')],
  ['settings', '`--tls-san`', MOST_TLS_SANS],
  ['requests', 'lists', MAX_JSON_NESTING],
  ['requests', 'requests', MAX_OBJECTS],
  ['connections', 'clients', defaultClientBounds.connections],
  ['connections', 'streams', MAX_STREAMS],
  ['cluster files', 'the file', MAX_CLUSTER_FILE_CHARACTERS],
  ['drills', 'the file', MAX_DRILL_CHARACTERS],
  ['drills', 'lists', MAX_NESTING],
  ['drills', 'values', MAX_VALUES],
  ['drills', '`leader changes`', MAX_LEADER_CHANGES],
  ['drills', 'probes', MAX_PROBES],
  ['drills', '`rate`', MAX_RATE],
  ['drills', 'a seed', MAX_SEED],
  ['bundles', 'the period', LONGEST_BUNDLE_MS],
  ['bundles', 'the file', MAX_PACKED_BYTES],
  ['bundles', 'the uncompressed content', MAX_UNPACKED_BYTES],
  ['bundles', 'lists', MAX_BUNDLE_NESTING],
  ['exported keys', 'the file', sealedKeysSchema.maxLength],
  ['exported keys', 'the passphrase', passphraseSchema.minLength, passphraseSchema.maxLength],
  ['queries', 'slots', MAX_WINDOW_SLOTS],
] as const)('%s: %s', ([group, what, ...figures]) => expect(figuresOf(group, what)).toEqual(figures));
