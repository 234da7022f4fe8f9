/** A promotion after a disaster waits for one attempt to connect, so that attempt must end in time. */
import 'node:http2';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openSilentPort } from '../../../test/fixtures/silent-port.ts';
import { names } from '../../server/net/names.ts';
import { SourceConnection } from './source-connection.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function expectFailureAfter3Seconds(endpoint: string, step: string): Promise<void> {
  const opening = SourceConnection.open(endpoint, {}, new AbortController().signal);
  const failure = opening.catch((error: Error) => error.message);
  await vi.dynamicImportSettled();
  await vi.advanceTimersByTimeAsync(3000);
  expect(await failure).toBe(`${endpoint}: no connection in time (${step})`);
}

it.skipIf(process.platform !== 'linux').for(['http', 'https'])(
  'an attempt to connect by %s fails after 3 s if the source drops all packets',
  async (scheme) => {
    await using silent = await openSilentPort();
    await expectFailureAfter3Seconds(
      `${scheme}://127.0.0.1:${silent.port}`,
      `connect ETIMEDOUT 127.0.0.1:${silent.port}`,
    );
  },
);

it("a standby's attempt to connect to its source cluster fails after 3 s if the DNS server was lost together with the source", async () => {
  const lookup = vi.spyOn(names, 'lookup').mockReturnValue(undefined);
  await expectFailureAfter3Seconds('https://etcd.invalid:2379', 'the name was not resolved');
  expect(lookup).toHaveBeenCalledOnce();
});
