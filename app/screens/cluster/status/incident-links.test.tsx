import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { calls } from '../../../state/calls.ts';
import { LastIncident } from './incident-links.tsx';

vi.mock('../../../state/clock.ts', () => ({ useAtNow: () => '' }));
vi.mock('../../../state/store.ts', async (original) => ({ ...(await original<object>()), useStore: () => [] }));

it('mentions the unsearched periods of a cluster without incidents', () => {
  const client = new QueryClient();
  client.setQueryData(calls.incidents.unsearched.queryKey(), [
    { clusterId: 'c-00000001', fromUnixMs: 0, toUnixMs: 1, reason: 'unreadable', text: '' },
  ]);
  const shown = (clusterId: string) =>
    renderToStaticMarkup(
      <QueryClientProvider client={client}>
        <LastIncident cluster={{ clusterId } as ClusterView} />
      </QueryClientProvider>,
    );
  expect(shown('c-00000001')).toContain('not been searched');
  expect(shown('c-00000002')).toContain('No known incidents.');
});
