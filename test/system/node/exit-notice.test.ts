/** Real nodes without a console or a supervisor: the peers' alert says why a node has exited. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

test('when a node exits or cannot start, the alert that its peers send includes its error message', {
  timeout: 120_000,
}, async () => {
  const texts: string[] = [];
  const webhook = createServer((request, response) => {
    void json(request).then((body) => {
      texts.push((body as { text: string }).text);
      response.end();
    });
  });
  onTestFinished(() => void webhook.close());
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  const cluster = await createTestCluster(3);
  onTestFinished(() => cluster.close());
  await cluster.begin();
  for (const { dir } of cluster.nodes) {
    const alerts = { receivers: [{ name: 'chat', kind: 'webhook', origin } as const], silences: [], afterMs: 1000 };
    writeFileSync(
      join(dir, 'new'),
      serializeDuties({ duties: { revision: 1, alerts }, secrets: { 'alerts/chat': origin } }),
    );
    renameSync(join(dir, 'new'), join(dir, 'duties.json'));
  }
  await until('the nodes to watch', async () =>
    (await Promise.all(cluster.nodes.map((node) => node.sample()))).every(({ alerts }) => alerts?.firing.length === 0),
  );
  const message = (words: RegExp) =>
    until(`a message with ${words}`, () => texts.find((text) => words.test(text)), 30_000);

  const node = cluster.nodes[2]!;
  const { name, address, peerPort } = node.member;
  execFileSync('prlimit', ['--pid', String(node.pid), '--fsize=1']);
  cluster.write(cluster.node(1), 'key');
  expect(await node.exited()).toBe(nodeExitCodes.diskFailed);
  const exited = await message(/\[FIRING\] \S+ of \S+ is down/);
  expect(exited).toContain(`Last error of ${name}: EFBIG: file too large, write (${join(node.dir, 'data')})`);
  expect(exited).toContain('remove the file size limit');

  node.start();
  await message(/\[RESOLVED\] \S+ of \S+ was down/);
  await node.kill();
  const squatter = createServer().on('connection', (socket) => socket.destroy());
  onTestFinished(() => void squatter.close());
  await once(squatter.listen(peerPort, address), 'listening');
  node.start();
  expect(await node.exited()).toBe(nodeExitCodes.portUnavailable);
  expect(await message(/EADDRINUSE/)).toContain(`listen EADDRINUSE: address already in use ${address}:${peerPort}`);
});
