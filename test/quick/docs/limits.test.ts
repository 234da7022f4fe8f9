/** The manual's table of limits has the figures of the code. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MAX_TXN_LEVELS } from '../../../cluster-node/kv/check.ts';
import { defaultClientServerLimits } from '../../../cluster-node/server/api/limits/server-limits.ts';
import { MAX_JSON_OBJECTS_PER_BODY } from '../../../cluster-node/server/api/transport/http/gateway-json.ts';
import { MAX_HTTP2_STREAMS } from '../../../cluster-node/server/api/transport/http2/connection.ts';
import { MAX_MEMBER_SLOT } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { clusterSettingsSchema, MAX_TLS_SANS } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { passphraseSchema } from '../../../electron/contract/changes/adoption.ts';
import { keySchema } from '../../../electron/contract/keys/kv.ts';
import { MAX_SIMULATED_NODES } from '../../../electron/contract/drills/drills.ts';
import {
  MAX_BUNDLE_PERIOD_MS,
  MAX_PACKED_BUNDLE_BYTES,
  MAX_UNPACKED_BUNDLE_BYTES,
} from '../../../electron/contract/incidents/bundle.ts';
import { MAX_HOST_LABELS } from '../../../electron/contract/model/labels.ts';
import { folderSchema } from '../../../electron/contract/model/model.ts';
import { MAX_APP_PROBES } from '../../../electron/engine/drills/file/app-probes.ts';
import { MAX_LOAD_RATE } from '../../../electron/engine/drills/file/load.ts';
import { MAX_INVENTORY_BYTES, JSON_INVENTORY_FACTOR } from '../../../electron/engine/hosts/inventory/files.ts';
import { MAX_INVENTORY_GROUPS, MAX_INVENTORY_HOSTS } from '../../../electron/engine/hosts/inventory/inventory.ts';
import { MAX_AUDIT_LOG_BYTES } from '../../../electron/engine/state/audit/pure/cluster-log.ts';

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
  ['audit log', "a cluster's log", MAX_AUDIT_LOG_BYTES],
  ['hosts', 'labels', MAX_HOST_LABELS],
  ['inventories', 'an Ansible inventory', MAX_INVENTORY_HOSTS, MAX_INVENTORY_GROUPS],
  ['inventories', 'all its files', MAX_INVENTORY_BYTES, JSON_INVENTORY_FACTOR * MAX_INVENTORY_BYTES],
  ['nodes', 'nodes added', MAX_MEMBER_SLOT],
  ['nodes', 'nodes in the simulator', MAX_SIMULATED_NODES],
  ['keys', 'a key', keySchema.maxLength],
  ['transactions', 'nesting depth', MAX_TXN_LEVELS],
  ['settings', '`--max-txn-ops`', ...rangeOf('maxTxnOps')],
  ['settings', '`--max-request-bytes`', ...rangeOf('maxRequestBytes')],
  ['settings', '`--max-connections`', ...rangeOf('maxConnections')],
  ['settings', '`--tls-san`', MAX_TLS_SANS],
  ['requests', 'requests', MAX_JSON_OBJECTS_PER_BODY],
  ['connections', 'streams', MAX_HTTP2_STREAMS],
  ['drills', 'probes', MAX_APP_PROBES],
  ['drills', '`rate`', MAX_LOAD_RATE],
  ['bundles', 'the period', MAX_BUNDLE_PERIOD_MS],
  ['bundles', 'the file', MAX_PACKED_BUNDLE_BYTES],
  ['bundles', 'the uncompressed content', MAX_UNPACKED_BUNDLE_BYTES],
  ['certificates', 'the passphrase', passphraseSchema.minLength, passphraseSchema.maxLength],
] as const)('%s: %s matches the code', ([group, what, ...figures]) => expect(figuresOf(group, what)).toEqual(figures));

it.for([
  ['--max-txn-ops', defaultClientServerLimits.maxTxnOps],
  ['--max-request-bytes', `${defaultClientServerLimits.maxRequestBytes / 1024}KiB`],
  ['--max-connections', defaultClientServerLimits.connections],
])('settings.md gives the same default for %s as the code', ([option, value]) => {
  const rows = readFileSync(new URL('../../../docs/operating/settings.md', import.meta.url), 'utf8').split('\n');
  expect(rows.find((row) => row.startsWith(`| \`${option}\``))).toContain(`| \`${value}\` |`);
});
