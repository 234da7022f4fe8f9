/** The shipped alerts, evaluated by promtool over made-up series: each fires on its bad day, and no other does. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { countFailedCalls, callOutcomeNames } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import { runbookSchema } from '../../../cluster-node/shared/contract/common/runbooks.ts';

const path = join(import.meta.dirname, '../../../docs/operating/prometheus-rules.yml');
const rules = readFileSync(path, 'utf8');
const all = (pattern: RegExp) => [...rules.matchAll(pattern)].map(([, found = '']) => found);

const DAY = 86_400;
/** A value for each half minute: its start and its step. */
type Series = Readonly<Record<string, readonly [number, number]>>;
const calls = (outcome: string) => `synod_client_calls_total{outcome="${outcome}",`;
const refused = 'synod_client_refused_handshakes_total{reason="expired",';
const aborted = 'synod_client_refused_handshakes_total{reason="aborted",';
const tlsAlerts = 'synod_client_handshake_alerts_total{';
const probe = 'synod_peer_client_port_up{peer="3",';
const expiry = 'synod_certificates_expiry_timestamp_seconds{';
const healthy: Series = {
  'up{': [1, 0],
  'synod_node_info{': [1, 0],
  'synod_quorum_connected{': [1, 0],
  [calls('ok')]: [0, 3000],
  [calls('rejected')]: [0, 300],
  [calls('cancelled')]: [0, 300],
  [calls('denied')]: [5, 0],
  [refused]: [5, 0],
  [aborted]: [5, 0],
  [tlsAlerts]: [5, 0],
  [probe]: [1, 0],
  [expiry]: [31 * DAY, 0],
  'etcd_mvcc_db_total_size_in_bytes{': [79, 0],
  'etcd_server_quota_backend_bytes{': [100, 0],
  'synod_disk_full{': [0, 0],
  'synod_faulty_slots{': [0, 0],
  'synod_host_findings{part="drive",level="warn",': [1, 0],
};
const noneServed: Series = { [calls('ok')]: [9, 0], [calls('rejected')]: [9, 0] };

/** What differs from a healthy cluster, on how many of two nodes, and what then fires. */
const days: readonly (readonly [Series, number, readonly string[]])[] = [
  [{}, 2, []],
  [{ 'up{': [0, 0] }, 1, ['SynodNodeDown']],
  [{ 'up{': [0, 0] }, 2, ['SynodClusterUnreachable', 'SynodNodeDown']],
  [{ 'synod_quorum_connected{': [0, 0] }, 1, []],
  [{ 'synod_quorum_connected{': [0, 0] }, 2, ['SynodNoQuorum']],
  [{ [probe]: [0, 0] }, 1, []],
  [{ [probe]: [0, 0] }, 2, ['SynodClientPortBroken']],
  [{ [calls('overloaded')]: [0, 35] }, 1, ['SynodCallsFail']],
  [{ ...noneServed, [calls('unauthenticated')]: [0, 270] }, 2, ['SynodCallsFail', 'SynodClientsNotServed']],
  [{ [refused]: [0, 1] }, 1, ['SynodHandshakesRefused']],
  [{ ...noneServed, [refused]: [0, 9] }, 2, ['SynodClientsNotServed', 'SynodHandshakesRefused']],
  // etcdctl with the endpoints of a large cluster is the only client.
  [{ ...noneServed, [calls('ok')]: [0, 1], [aborted]: [0, 30] }, 2, []],
  [{ [aborted]: [0, 1], [tlsAlerts]: [0, 1] }, 1, ['SynodHandshakesRefused']],
  [{ ...noneServed, [aborted]: [0, 9] }, 2, ['SynodClientsNotServed', 'SynodHandshakesRefused']],
  [{ [expiry]: [29 * DAY, 0] }, 1, ['SynodCertificatesExpire']],
  [{ 'etcd_mvcc_db_total_size_in_bytes{': [81, 0] }, 1, ['SynodQuotaNearlyReached']],
  [{ [calls('noSpace')]: [0, 1] }, 1, ['SynodPutsRefused']],
  [{ 'synod_disk_full{': [1, 0] }, 1, ['SynodDiskFull']],
  [{ 'synod_faulty_slots{': [3, 0] }, 1, ['SynodLogDamaged']],
  [{ 'synod_host_findings{part="drive",level="bad",': [1, 0] }, 1, ['SynodHostBad']],
];

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
test.skipIf(!hasPromtool)('each bad day fires its alerts, and a good day none', () => {
  const tests = days.map(([change, nodes, firing]) => ({
    interval: '30s',
    input_series: [1, 2].flatMap((node) =>
      Object.entries({ ...healthy, ...(node <= nodes && change) }).map(([name, [start, step]]) => ({
        series: `${name}job="etcd-orders",instance="db${node}"}`,
        values: `${start}+${step}x40`,
      })),
    ),
    promql_expr_test: [
      {
        expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '20m',
        exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      },
    ],
  }));
  const folder = mkdtempSync(join(tmpdir(), 'synod-rules-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'days.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [path], evaluation_interval: '30s', tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  expect(new Set(days.flatMap(([, , firing]) => firing))).toEqual(new Set(all(/alert: (\w+)/g)));
});

test('the rules name runbooks that exist, and count the outcomes that a node counts as failures', () => {
  expect(runbookSchema.options).toEqual(expect.arrayContaining(all(/runbook: ([\w-]+)/g)));
  const others = callOutcomeNames.filter((name) => countFailedCalls({ [name]: 1 }) === 0).join('|');
  expect(new Set(all(/outcome!~"([^"]+)"/g))).toEqual(new Set([others]));
});
