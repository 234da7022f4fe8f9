import { expect, it } from 'vitest';
import { backupTroubles } from './backup-troubles.ts';
import { clusterSubject } from './trouble.ts';

it('gives the next step only while the trouble lasts', () => {
  const cluster = clusterSubject({ clusterId: 'c-1', name: 'orders' });
  expect(backupTroubles(cluster, null)).toEqual([]);
  expect(backupTroubles(cluster, { condition: 'backupFailed', text: 'It fails.', nextStep: 'Mend it.' })).toMatchObject(
    [{ condition: 'backupFailed', text: 'It fails. Mend it.', past: { text: 'The report was: “It fails.”' } }],
  );
});
