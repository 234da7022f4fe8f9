/** How the apply of a file ends when its first step has left a host out. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FailureError } from '../failures/failure.ts';
import { Operations } from '../operations/operations.ts';
import { FleetStore } from '../store/store.ts';
import { applyFile } from './apply-file.ts';
import type { FileParts, Step } from './parts.ts';

const planned = vi.hoisted(() => ({
  plan: { name: 'orders', hash: 'abcd', refusals: [], newHosts: [], deletes: [] },
  steps: [] as Step[],
}));
vi.mock('./plan-file.ts', () => ({ planFile: () => planned }));

it.for([
  ['incomplete', { state: 'failed', failure: { kind: 'hostsLeft' } }],
  ['provisioned', { state: 'succeeded' }],
] as const)('follows the cluster, which the later step leaves %s', async ([lifecycle, end]) => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-file-'));
  const store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => 1 });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  const operations = new Operations({ store, log: pino({ enabled: false }), clock: () => 1 });
  const step = (title: string, body: () => Promise<string>): Step => ({
    title,
    begin: () =>
      Promise.resolve([operations.begin({ kind: 'clusterCreate', title, clusterId: 'c-aaaaaaaa' }, body).operationId]),
  });
  const left = new FailureError({ kind: 'hostsLeft', message: 'db3 does not answer.', nextStep: 'Bring it back.' });
  planned.steps = [step('Move db1', () => Promise.reject(left)), step('Later', () => Promise.resolve('Done.'))];
  const parts = { operations, store: { getCluster: () => ({ lifecycle }) }, audit: { explain: () => {} } };
  const order = { text: '', source: 'orders.yaml', plan: 'abcd', confirmNames: [], acceptOutage: false, why: null };

  const { operationId } = await applyFile(parts as unknown as FileParts, order);

  expect(await operations.settled(operationId)).toMatchObject({ ...end, steps: [{}, { state: 'succeeded' }] });
});
