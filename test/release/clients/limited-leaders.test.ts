/** A rate limit does not cost Kubernetes or Patroni their leaders, although its preview warns that it may. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { missing, startPatroni } from '../../fixtures/clients/patroni.ts';
import { accepting, allOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { documented, skipWithout, WAIT_MS } from './client-site.ts';
import { MAPS, startApiServer } from './kube-apiserver.ts';
import { createManagedCluster, type ManagedCluster } from './managed-cluster.ts';

vi.setConfig({ testTimeout: 400_000, hookTimeout: 300_000 });

/** Longer than the leases of both leaders. */
const OBSERVED_MS = 30_000;
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager';

let cluster: ManagedCluster;
const target = () => ({ clusterId: cluster.clusterId, client: 'operator' });
const health = async () => (await cluster.client.fleet.get()).clusters[0]?.health;

beforeAll(async () => {
  cluster = await createManagedCluster({ watchProgressMs: 5000, autoCompaction: null });
});
afterEach(async () => {
  const { operationId } = await runChange(
    cluster.client,
    { kind: 'clientUnlimit', ...target() },
    accepting(INTERRUPTION),
  );
  await succeeded(cluster.client, operationId);
});
afterAll(() => cluster?.close());

/** Returns the preview's warnings. */
async function limitTo(rate: number): Promise<string> {
  const action = { kind: 'clientLimit', ...target(), rate, durationMs: 600_000 } as const;
  const preview = await previewChange(cluster.client, action);
  await succeeded(cluster.client, (await runChange(cluster.client, action, { accepted: allOf(preview) })).operationId);
  return preview.warnings.join(' ');
}

async function throughout(check: () => Promise<void>): Promise<void> {
  for (const endMs = performance.now() + OBSERVED_MS; performance.now() < endMs; await pause(1000)) await check();
}

test('Patroni keeps its primary when it is limited to one request per second', async ({ skip, onTestFinished }) => {
  skip(missing !== null, missing ?? '');
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const store = parse(documented('Patroni', await cluster.endpoints())) as object;
  const { stop, restPorts } = await startPatroni(dir, { files: cluster.files, storeOf: () => store });
  onTestFinished(async () => void (await stop()));
  const have = (role: string) =>
    Promise.all(
      restPorts.map(async (port) => (await fetch(`http://127.0.0.1:${port}/${role}`, { method: 'OPTIONS' })).ok),
    );
  await until('a replica', async () => (await have('replica')).includes(true), 300_000);
  const primary = await have('primary');
  expect(primary).toContain(true);

  const warnings = await limitTo(1);
  expect(warnings).toMatch(/Patroni primary, may lose its leadership/);
  expect(warnings).not.toContain('Kubernetes');
  await throughout(async () => expect(await have('primary')).toEqual(primary));
});

test('kube-controller-manager stays the leader while a flood exceeds the limit on its API server', async (context) => {
  skipWithout('kube-apiserver', context);
  const { site, api } = await startApiServer(cluster, context);
  const manager = site.start('kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --controllers=namespace');
  await api.get(LEASE);
  // Ten requests per second cannot serve 100 callers within their timeout. The callers end with the API server.
  const create = (): void =>
    void api.open('POST', `${MAPS}?timeout=5s`, { metadata: { generateName: 'flood' } }).then(
      (response) =>
        response
          .on('error', () => {})
          .on('end', create)
          .resume(),
      () => {},
    );

  expect(await limitTo(10)).toMatch(/Kubernetes API server.*may lose their leadership.*Priority and Fairness/);
  for (let caller = 0; caller < 100; caller++) create();
  await throughout(async () => expect(manager.exitCode).toBeNull());
  await api.call('GET /livez', [200]);
  // The flood can starve the console, whose state is then unknown for a moment. So both facts come from one reading.
  const warning = { level: 'warn', detail: expect.stringMatching(/made [\d,]+ requests fail/) };
  await expect.poll(health, { timeout: WAIT_MS, interval: 500 }).toMatchObject(warning);
});
