import { tmpdir } from 'node:os';
import { expect, it, vi } from 'vitest';
import { printNote } from '../printing/result.ts';
import { createCliProgram } from '../program.ts';

const clusters = ['orders', 'users'].map((name, at) => ({ clusterId: `c-${at}`, name }));

vi.mock('../printing/result.ts');
vi.mock('../starting/with-engine.ts', async (real) => ({
  ...(await real<object>()),
  withReadOnlyEngine: (_: unknown, work: (client: object) => unknown) =>
    work({ audit: { list: () => [] }, fleet: { get: () => ({ clusters, fromMemory: ['c-1'] }) } }),
}));

it('the `audit` command names the clusters whose hosts have not answered, even if no audit log entry matches the query', async () => {
  await createCliProgram('0', {}).parseAsync(['--state', tmpdir(), 'audit', '--search', 'x'], { from: 'user' });
  expect(vi.mocked(printNote).mock.calls).toEqual([[expect.stringContaining('No host of users has answered')]]);
});
