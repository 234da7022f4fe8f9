import { expect, test } from 'vitest';
import { Site } from './site.under-test.ts';

test('a growing database raises one alert for the whole cluster, which a restart of all nodes does not repeat', async () => {
  const site = new Site(3);
  const quota = { bytesPerDay: 2 ** 26, limitBytes: 2 ** 31, fullInMs: 9 * 86_400_000, observedMs: 3 * 86_400_000 };
  for (const growth of [{ quota }, undefined, { quota }, {}]) {
    for (const slot of [1, 2, 3]) {
      if (growth === undefined) site.restart(slot);
      site.extras.set(slot, { growth });
    }
    await site.run(60);
  }
  expect(site.told()).toEqual(['beginning quotaFilling', 'end quotaFilling']);
  expect(site.messages[0]?.notices[0]?.alert.text).toMatch(/64.* MiB per day for at least 3 d.* full in about 9 d/);
});
