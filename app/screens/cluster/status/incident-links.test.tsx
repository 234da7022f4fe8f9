import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import { type Incident } from '../../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { incidentsStore } from '../../../live/incidents/incidents.ts';
import { engineCalls } from '../../../state/calls.ts';
import { LastIncidentLink, OpenIncidentLink } from './incident-links.tsx';

vi.mock('../../../state/clock.ts', () => ({ useDerivedFromNow: (read: (now: number) => unknown) => read(9000) }));

it('the status page of a cluster without known incidents says so if some periods have not been searched for incidents', () => {
  const client = new QueryClient();
  client.setQueryData(engineCalls.incidents.unsearched.queryKey(), [
    { clusterId: 'c-00000001', fromUnixMs: 0, toUnixMs: 1, reason: 'unreadable', text: '' },
  ]);
  const shown = (clusterId: string) =>
    renderToStaticMarkup(
      <QueryClientProvider client={client}>
        <LastIncidentLink cluster={{ clusterId } as ClusterView} />
      </QueryClientProvider>,
    );
  expect(shown('c-00000001')).toContain('not been searched');
  expect(shown('c-00000002')).toBe('');
});

it("a cluster's status links to the incident that its headline describes, and to no other open incident", () => {
  const open = { clusterId: 'c-00000003', kind: 'nodeDown', beganAtUnixMs: 0, endedAtUnixMs: null };
  incidentsStore.set([
    { ...open, incidentId: 2, key: 'alarm/n-2' },
    { ...open, incidentId: 1, key: 'noMargin/c-00000003', symptoms: [{ ...open, key: 'nodeDown/n-1' }] },
  ] as Incident[]);
  const shown = (key: string) =>
    renderToStaticMarkup(
      <OpenIncidentLink cluster={{ clusterId: open.clusterId, symptomKeys: [key] } as ClusterView} />,
    );
  expect(shown('nodeDown/n-1')).toContain('incident=1');
  expect(shown('nodeDown/n-3')).toContain('Explain the last minutes');
});
