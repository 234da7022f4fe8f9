/** A real node's metrics, checked by promtool and scraped by a real Prometheus server. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { prometheusHistory } from '../../../electron/engine/monitoring/telemetry/prometheus/prometheus-history.ts';
import { PrometheusServer } from '../../../electron/engine/monitoring/telemetry/prometheus/server.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const manual = join(import.meta.dirname, '../../../docs/operating');
const rulesPath = join(manual, 'prometheus-rules.yml');
const job = /job_name: (\S+)/.exec(readFileSync(join(manual, 'health.md'), 'utf8'))?.[1];

/** What etcd's alerts and dashboard read, with the labels that they select by. */
const usedByEtcd = [
  'etcd_server_has_leader',
  'etcd_server_leader_changes_seen_total',
  'etcd_server_proposals_failed_total',
  'etcd_server_quota_backend_bytes',
  'etcd_mvcc_db_total_size_in_bytes',
  'etcd_mvcc_db_total_size_in_use_in_bytes',
  'etcd_disk_wal_fsync_duration_seconds_bucket',
  'etcd_disk_backend_commit_duration_seconds_bucket',
  'etcd_network_client_grpc_received_bytes_total',
  'etcd_network_client_grpc_sent_bytes_total',
  'etcd_network_peer_received_bytes_total{From!=""}',
  'etcd_network_peer_sent_bytes_total{To!=""}',
  'etcd_network_peer_sent_failures_total{To!=""}',
  'etcd_network_peer_round_trip_time_seconds_bucket{To!=""}',
  'grpc_server_started_total{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}',
  'grpc_server_handled_total{grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}',
  'grpc_server_handled_total{grpc_type="unary",grpc_code="Unavailable"}',
  'grpc_server_handling_seconds_bucket{grpc_type="unary",grpc_method="Put"}',
  'process_resident_memory_bytes',
];

let cluster: TestCluster;
let files: { ca: string; cert: string; key: string };
let tls: { ca: string; cert: string; key: string };

beforeAll(async () => {
  cluster = await createTestCluster(3);
  cluster.start();
  const operator = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  tls = { ca: cluster.authority.certificate, cert: operator.certificate, key: operator.key };
  const put = (name: string, text: string) => {
    const path = join(cluster.root, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  files = { ca: put('ca.pem', tls.ca), cert: put('client.pem', tls.cert), key: put('client.key', tls.key) };
  const leader = await cluster.leader();
  const client = cluster.client(leader);
  for (let at = 0; at < 20; at++) await client.put(`key-${at}`, 'value');
  client.close();
  await cluster.level();
});
afterAll(() => cluster.close());

function scrape({ member }: TestNode): Promise<string> {
  const target = { host: member.address, port: member.clientPort, path: '/metrics', agent: false, ...tls };
  return new Promise((resolve, reject) => {
    https
      .get(target, (response) => {
        let text = '';
        response.on('data', (chunk: Buffer) => (text += chunk.toString()));
        response.on('end', () => resolve(text));
      })
      .on('error', reject);
  });
}

const valueOf = (text: string, name: string) =>
  Number(new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, 'm').exec(text)?.[1]);

test("a node's metrics agree with its status report and with the calls that clients made", async () => {
  const leader = await cluster.leader();
  // Probes are no calls of clients.
  await until('probes of all ports', async () =>
    (await Promise.all(cluster.nodes.map(scrape))).every(
      (text) => text.match(/^synod_peer_client_port_up.* 1$/gm)?.length === 2,
    ),
  );
  const texts = await Promise.all(cluster.nodes.map(scrape));
  const sample = await leader.sample();
  expect(texts.map((text) => valueOf(text, 'etcd_server_is_leader')).sort((a, b) => a - b)).toEqual([0, 0, 1]);
  const text = texts[cluster.nodes.indexOf(leader)] ?? '';
  expect(valueOf(text, 'etcd_server_has_leader')).toBe(1);
  expect(valueOf(text, 'etcd_server_proposals_committed_total')).toBe(sample.decidedUpTo);
  expect(valueOf(text, 'synod_client_writes_total')).toBe(20);
  expect(valueOf(text, 'synod_client_write_duration_seconds_count')).toBe(20);
  expect(valueOf(text, 'etcd_disk_wal_fsync_duration_seconds_count')).toBeGreaterThan(0);
  expect(sample.clients?.total.calls).toEqual({ ok: 20 });
  expect(text).toContain('synod_client_calls_total{outcome="ok"} 20\n');
  expect(text).toContain('grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="OK"} 20\n');
  expect(valueOf(text, 'etcd_network_client_grpc_received_bytes_total')).toBe(10 * 14 + 10 * 15);
  for (const way of ['sent', 'received'])
    expect(valueOf(text, `etcd_network_peer_${way}_bytes_total`)).toBeGreaterThan(0);
  expect(valueOf(text, 'synod_certificates_expiry_timestamp_seconds') * 1000).toBe(sample.certificates?.expireAtUnixMs);
  expect(text).toContain(`node_id="${leader.member.nodeId}"`);
  expect(valueOf(text, 'synod_peer_round_trip_seconds')).toBeGreaterThan(0);
});

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
test.skipIf(!hasPromtool)("a node's metrics pass promtool, except for the names that etcd also uses", async () => {
  const text = await scrape(cluster.nodes[0] as TestNode);
  const checked = spawnSync('promtool', ['check', 'metrics'], { input: text, encoding: 'utf8' });
  const complaints = checked.stderr.split('\n').filter((line) => line !== '' && !line.startsWith('etcd_'));
  expect(complaints).toEqual([]);
});

const hasPrometheus = spawnSync('prometheus', ['--version']).status === 0;
describe.skipIf(!hasPrometheus)('a Prometheus server', () => {
  test("scrapes the nodes over TLS, has every series for alerts and dashboards, and supplies the console's metrics history", async () => {
    const [port] = await freePorts(1);
    const targets = cluster.nodes.map(({ member }) => `'${member.address}:${member.clientPort}'`).join(', ');
    const config = join(cluster.root, 'prometheus.yml');
    writeFileSync(
      config,
      `global: { scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s }
rule_files: [${rulesPath}]
scrape_configs:
  - job_name: ${job}
    scheme: https
    tls_config: { ca_file: ${files.ca}, cert_file: ${files.cert}, key_file: ${files.key} }
    static_configs: [{ targets: [${targets}] }]
`,
    );
    const child = spawn(
      'prometheus',
      [
        `--config.file=${config}`,
        `--storage.tsdb.path=${join(cluster.root, 'tsdb')}`,
        `--web.listen-address=127.0.0.1:${port}`,
      ],
      { stdio: 'ignore' },
    );
    const writes = cluster.client(await cluster.leader());
    try {
      const server = new PrometheusServer(`http://127.0.0.1:${port}`);
      await until('its answer', () => server.version(), 20_000);
      const { nodeId } = (cluster.nodes[0] as TestNode).member;
      const keys = [`${nodeId}/decidedUpTo`, `${nodeId}/fsyncP99Ms`, `${nodeId}/failedCallsPerSecond`];
      const batch = await until(
        'figures of a node',
        async () => {
          // Rates are of what happens between two scrapes.
          await writes.put('key', 'value');
          const now = Date.now();
          const question = { keys, fromUnixMs: now - 30_000, toUnixMs: now, maxPoints: 31, mean: false } as const;
          const asked = await prometheusHistory(server, { ...question, keys, source: 'prometheus' }, () => null);
          return keys.every((key) => (asked.series[key] ?? []).some((value) => value !== null)) ? asked : null;
        },
        30_000,
      );
      expect(batch.notice).toBeNull();
      expect(batch.series[keys[0] as string]?.at(0) ?? null).toBeNull();
      expect(Math.max(...(batch.series[keys[0] as string] ?? []).map(Number))).toBeGreaterThanOrEqual(20);
      const trends = [
        'databaseBytes',
        'quotaUsedRatio',
        'keys',
        'leases',
        'watchers',
        'residentBytes',
        'slowestPeerMs',
      ];
      const toUnixMs = Date.now();
      const year = { fromUnixMs: toUnixMs - 365 * 86_400_000, toUnixMs, maxPoints: 600, mean: false };
      const asked = { ...year, keys: trends.map((metric) => `${nodeId}/${metric}`) };
      const { series: ofYear } = await prometheusHistory(server, { ...asked, source: 'prometheus' }, () => null);
      expect(asked.keys.filter((key) => typeof ofYear[key]?.at(-1) !== 'number')).toEqual([]);
      const isFound = async (series: string) => {
        const query = new URLSearchParams({ query: `${series} and on (job) up{job=~".*etcd.*"}` });
        const answer = await fetch(`http://127.0.0.1:${port}/api/v1/query?${query.toString()}`);
        return ((await answer.json()) as { data: { result: unknown[] } }).data.result.length > 0;
      };
      const usedByRules = readFileSync(rulesPath, 'utf8').match(/\b(job:|instance:)?(synod|etcd)_[\w:]+/g) ?? [];
      // test/system/standby finds the series that only a standby has.
      const ofEveryNode = usedByRules.filter((series) => !series.startsWith('synod_standby_'));
      for (const series of new Set([...usedByEtcd, ...ofEveryNode])) await until(series, () => isFound(series));
    } finally {
      writes.close();
      child.kill('SIGTERM');
      await once(child, 'exit');
    }
  });
});
