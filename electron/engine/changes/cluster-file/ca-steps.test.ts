import { expect, it } from 'vitest';
import { planCaSteps } from './ca-steps.ts';
import type { ClusterFileDeps } from './parts.ts';
import { readClusterFile } from './read-file.ts';

it('a cluster file that names an unknown intermediate CA is refused, with the advice to import it', async () => {
  const { file } = readClusterFile('name: orders\nhosts: [db1]\nca: corp', 'f.yaml');
  const deps = { calls: { cas: { list: () => Promise.resolve([]) } } } as unknown as ClusterFileDeps;
  expect(await planCaSteps(deps, { file, cluster: null, clientCas: [], hosts: [] })).toEqual({
    steps: [],
    refusals: [expect.stringContaining('corp')],
    remedies: [{ kind: 'importCa', ca: 'corp' }],
  });
});
