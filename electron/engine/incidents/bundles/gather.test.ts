import { afterEach, expect, test, vi } from 'vitest';
import { readBundleAttachments } from './gather.ts';

afterEach(() => void vi.useRealTimers());

test('a host that does not respond delays the collection of a diagnostics bundle by at most a minute', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const reading = readBundleAttachments(
    new Map<string, () => Promise<unknown>>([
      ['Plan', () => new Promise(() => {})],
      ['Versions', async () => 5],
    ]),
  );
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await reading).toEqual({
    attachments: [{ name: 'Versions', content: 5 }],
    missing: [expect.stringMatching(/^Plan: .*could not be read within/)],
  });
});
