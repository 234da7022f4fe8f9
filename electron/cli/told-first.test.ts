import { expect, it } from 'vitest';
import { tellFirst } from './told-first.ts';

it('asks for no repair if the refusal says all', async () => {
  const preview = { title: 'Recover orders', runs: [], warnings: [], refusals: ['There is nothing to recover.'] };
  await expect(tellFirst(preview, { options: {}, isAgreed: true, refusalsAdvise: true })).rejects.toMatchObject({
    failure: { nextStep: 'Nothing was changed.' },
  });
});
