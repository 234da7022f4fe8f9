import { expect, it } from 'vitest';
import { caSteps } from './ca-steps.ts';
import type { ClusterFileParts } from './parts.ts';
import { readClusterFile } from './read-file.ts';

it('advises importing the intermediate that the file names and this console lacks', async () => {
  const { file } = readClusterFile('name: orders\nhosts: [db1]\nca: corp', 'f.yaml');
  const parts = { calls: { cas: { list: () => Promise.resolve([]) } } } as unknown as ClusterFileParts;
  expect(await caSteps(parts, { file, cluster: null, clientCas: [], hosts: [] })).toEqual({
    steps: [],
    refusals: [expect.stringContaining('corp')],
    remedies: [{ kind: 'importCa', ca: 'corp' }],
  });
});
