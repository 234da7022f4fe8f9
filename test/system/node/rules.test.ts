/** promtool evaluates the shipped alert rules over synthetic series. Each failure fires exactly its own alerts. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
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
  'synod_standby_lag_seconds{': [3, 0],
  'synod_standby_stopped{': [0, 0],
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
  [{ 'synod_standby_lag_seconds{': [60, 0] }, 1, []],
  [{ 'synod_standby_lag_seconds{': [60, 0] }, 2, ['SynodStandbyBehind']],
  [{ 'synod_standby_stopped{': [1, 0] }, 1, ['SynodStandbyBehind']],
];

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

/** A server never evaluates at the very millisecond of a sample, so the samples lie between the evaluations. */
const between = (samples: readonly (number | string)[]) => samples.map((one) => `_ ${one}`).join(' ');
const firingAt = (time: string, names: readonly string[]) => ({
  expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
  eval_time: time,
  exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
});

function expectToPass(seconds: number, cases: readonly object[], evaluation = `${seconds}s`): void {
  const folder = mkdtempSync(join(tmpdir(), 'synod-rules-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'days.yml');
  const tests = cases.map((one) => ({ interval: `${seconds * 500}ms`, ...one }));
  writeFileSync(file, JSON.stringify({ rule_files: [path], evaluation_interval: evaluation, tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
}

describe.skipIf(!hasPromtool).each([15, 60])('the Prometheus alert rules, with a scrape every %i s', (seconds) => {
  const samples = (forSeconds: number, valueAt: (second: number) => number) =>
    Array.from({ length: forSeconds / seconds }, (_, at) => valueAt(at * seconds));
  const seriesOf = (name: string, node: number, values: readonly (number | string)[]) => ({
    series: `${name}job="etcd-orders",instance="db${node}"}`,
    values: between(values),
  });

  test('fire exactly the expected alerts for each failure, and none for a healthy cluster', () => {
    const cases = days.map(([change, nodes, firing]) => ({
      input_series: [1, 2].flatMap((node) =>
        Object.entries({ ...healthy, ...(node <= nodes && change) }).map(([name, [start, step]]) =>
          seriesOf(
            name,
            node,
            samples(1200, (second) => start + (step * second) / 30),
          ),
        ),
      ),
      promql_expr_test: [firingAt('20m', firing)],
    }));
    expectToPass(seconds, cases);
    expect(new Set(days.flatMap(([, , firing]) => firing))).toEqual(new Set(all(/alert: (\w+)/g)));
  });

  test('fire no alert for a single refused put', () => {
    const input_series = [
      seriesOf(
        calls('noSpace'),
        1,
        samples(600, (second) => Number(second >= 180)),
      ),
    ];
    const promql_expr_test = samples(600, (second) => second).map((second) => firingAt(`${second}s`, []));
    expectToPass(seconds, [{ input_series, promql_expr_test }]);
  });

  test('keep firing through a three-day outage, and stop when the target is removed', () => {
    const input_series = [
      seriesOf('synod_node_info{', 1, [1, 'stale']),
      seriesOf('up{', 1, [...samples(3 * DAY, (second) => Number(second === 0)), 'stale']),
    ];
    const down = ['SynodClusterUnreachable', 'SynodNodeDown'];
    const promql_expr_test = [...['1h', '25h', '71h'].map((time) => firingAt(time, down)), firingAt('73h', [])];
    expectToPass(seconds, [{ input_series, promql_expr_test }], '10m');
  });
});

test('the Prometheus alert rules name existing runbooks, and count the same call outcomes as failures as a node does', () => {
  expect(runbookSchema.options).toEqual(expect.arrayContaining(all(/runbook: ([\w-]+)/g)));
  const others = callOutcomeNames.filter((name) => countFailedCalls({ [name]: 1 }) === 0).join('|');
  expect(new Set(all(/outcome!~"([^"]+)"/g))).toEqual(new Set([others]));
});
