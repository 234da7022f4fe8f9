/** The pages of lists and exports, against a real store behind its real API. */
import { createRouterClient } from '@orpc/server';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SingleMachinePort } from '../../../../test/fixtures/etcd/single-machine-port.ts';
import { partsFor, put } from '../../../../test/fixtures/fake-engine/keys.ts';
import { exportKeyChunks } from '../../../shared/key-transfer.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import { kvHandlers } from './kv-calls.ts';

const now = { clusterId: 'c-aaaaaaaa', asKnownBy: null, revision: null };

async function start() {
  const node = new SingleMachinePort();
  const { deps, close } = await partsFor(node, () => undefined);
  return { node, close, kv: createRouterClient(kvHandlers(deps)) };
}

let here: Awaited<ReturnType<typeof start>>;
beforeEach(async () => {
  here = await start();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await here.close();
});

const write = (key: string | Buffer, value: string) => put(here.node, key, value, 0n);
const remove = (key: string) =>
  here.node.propose({
    kind: 'deleteRange',
    request: { key: Buffer.from(key), rangeEnd: Buffer.alloc(0), prevKv: false },
  });

it('the key browser lists a page of keys without etcd Range requests, and falls back to them after a compaction', async () => {
  for (let at = 0; at < 1500; at++) await write(`a/${at % 3}/${at}`, '');
  for (const key of ['a', 'a/', 'a/1', 'a/10', 'a/3/gone', 'a/z', 'a0']) await write(key, '');
  for (const end of [[0xff], [0xff, 0x2f, 0xff]]) await write(Buffer.from([0x61, 0x2f, ...end]), '');
  const before = here.node.machine.revision;
  for (const key of ['a/3/gone', 'a/1/1']) await remove(key);
  const pagesAt = async (revision: number | null, from: string | null = null): Promise<unknown[]> => {
    const { entries, keys, next } = await here.kv.list({
      ...now,
      revision,
      prefix: 'a/',
      delimiter: '/',
      from,
      limit: 4,
    });
    return [{ entries, keys }, ...(next === null ? [] : await pagesAt(revision, next))];
  };
  const ranges = vi.spyOn(EtcdClient.prototype, 'range');
  const listed = [await pagesAt(null), await pagesAt(before)];
  expect(listed[0]).toMatchObject([{ keys: 1505 }, { keys: 504 }, { keys: 1 }]);
  expect(listed[1]).toMatchObject([{ keys: 1507 }, { keys: 505 }, { keys: 2 }]);
  expect(ranges).not.toHaveBeenCalled();
  vi.spyOn(EtcdClient.prototype, 'inspect').mockRejectedValue(
    new EtcdCallError('refused', 'compacted', { refusal: 'compacted' }),
  );
  expect(await pagesAt(null)).toEqual(listed[0]);
});

it("a key export sizes its pages by the link's speed, and reports its progress", async () => {
  for (let at = 0; at < 100; at++) await write(`k${at}`, 'v'.repeat(10_000));
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const progressAt = async (msPerKey: number) => {
    const read = async (request: Parameters<typeof here.kv.export>[0]) => {
      const page = await here.kv.export(request);
      nowMs += page.pairs.length * msPerKey;
      return page;
    };
    const reported: string[] = [];
    for await (const { progress } of exportKeyChunks(read, { ...now, cluster: 'c', prefix: '' }))
      reported.push(progress);
    return reported;
  };
  expect((await progressAt(500))[2]).toBe('33 of 100 keys, 19.6 KiB/s, 34 s left');
  expect((await progressAt(5))[2]).toMatch(/^100 of 100 keys/);
});

it('a key export continues after a brief loss of the connection', async () => {
  for (const key of ['a', 'b']) await write(key, 'v');
  const asked = { ...now, prefix: '', pageBytes: 1 };
  const { revision, next: from } = await here.kv.export({ ...asked, from: null });
  vi.spyOn(EtcdClient.prototype, 'inspect').mockRejectedValueOnce(new EtcdCallError('notSent', 'no route'));
  expect((await here.kv.export({ ...asked, revision, from })).pairs).toMatchObject([{ key: 'b' }]);
});
