/** A watchdog kills all supervised nodes while they start. The incident trial `wide-watchdog` does that under systemd. */
import { once } from 'node:events';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { signalProcess } from '../../../cluster-node/programs/supervisor/process-identity.ts';
import { findProcessByPidFile } from '../../../cluster-node/programs/supervisor/run-records.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';
import { until } from '../../fixtures/until.ts';

async function killFiveTimes(nodeDir: string): Promise<void> {
  const killed = new Set<number>();
  while (killed.size < 5) {
    const node = await until('a new process', async () => {
      const found = await findProcessByPidFile(nodeDir, 'node');
      return found !== null && !killed.has(found.pid) && found;
    });
    signalProcess(node, 'SIGKILL');
    killed.add(node.pid);
  }
}

test('crashes of nodes during their startup are reported once the nodes run again', { timeout: 240_000 }, async () => {
  const place = mkdtempSync(join(tmpdir(), 'sy-crash-'));
  const commands = commandsIn(place);
  const run = async (line: string, code = 0) => {
    const answer = await commands.run(...line.split(' '));
    expect(answer.code, `${line}: ${answer.said}`).toBe(code);
    return JSON.stringify(answer.result);
  };
  const posts: string[] = [];
  const webhook = createServer((request, response) => {
    void text(request).then((body) => {
      posts.push(body);
      response.end();
    });
  });
  onTestFinished(async () => {
    await run('lab down --yes');
    webhook.close();
    commands.close();
    rmSync(place, { recursive: true });
  }, 60_000);
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  await run('lab up --hosts 3');
  await run('cluster create orders --hosts host-1,host-2,host-3');
  await run(`alert add orders --webhook http://127.0.0.1:${(webhook.address() as AddressInfo).port}/`);

  const { hosts } = (await readLabState(labRootFor(join(place, 'state'))))!;
  await Promise.all(hosts.flatMap(({ home }) => globSync(join(home, '.synod/nodes/n-*'))).map(killFiveTimes));
  const isReported = (slot: number) => posts.join().includes(`[FIRING] node-${slot} of orders keeps crashing`);
  await until('an alert about each node', () => [1, 2, 3].every(isReported), 90_000);
  expect(posts.join()).toMatch(/It crashed 5 times .* it was killed by SIGKILL while it was starting/);
  expect(await run('status --exit-code', 3)).toContain('crashing');

  await run('cluster restart orders --yes');
  expect(await run('status')).not.toContain('It crashed');
});
