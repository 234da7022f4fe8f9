import { expect, it } from 'vitest';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { describeClientLimits } from './status-band.tsx';

it.each([
  [[], ''],
  [['diagnosed'], ''],
  [['shop'], 'shop is limited to 5 requests per second; the limit expires in 1 h.'],
  [['shop', 'batch'], '2 client limits are active.'],
])("a cluster's status sums up the rate limits on the clients %j, unless a diagnosis names them", (clients, note) => {
  const limits = clients.map((client) => ({ client, rate: 5, remainingMs: 3_600_000 }));
  const nodes = [{ sample: null }, { sample: { serving: { limits } } }];
  const diagnoses = [{ remedies: [{ kind: 'unlimitClient', client: 'diagnosed' }] }];
  expect(describeClientLimits({ nodes, diagnoses } as unknown as ClusterView)).toBe(note);
});
