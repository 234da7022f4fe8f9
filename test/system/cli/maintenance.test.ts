/** The console and the on-host command share one maintenance lock. These hosts are this computer: never reboot them. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { labLayout } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { hostFactsScript, parseHostFacts } from '../../../electron/engine/hosts/registry/facts.ts';
import { localMachineIdentity } from '../../../electron/engine/state/computer/identity.ts';
import { until } from '../../fixtures/until.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';

test("this computer's identity matches what the host inspection reports for it, so that the CLI can refuse to reboot its own machine", () => {
  const { stdout } = spawnSync('/bin/sh', { input: hostFactsScript({ address: '127.0.0.1' }, null), encoding: 'utf8' });
  const { place, facts } = parseHostFacts(stdout, { host: 'here', nowUnixMs: 0 });
  expect(place.bootId).not.toBeNull();
  expect(localMachineIdentity()).toEqual({
    bootId: place.bootId,
    machineId: place.machineId,
    hostname: facts.hostname,
  });
});

test('only one host at a time can be in maintenance, whether that is requested from the console or on the host itself', {
  timeout: 240_000,
}, async () => {
  const place = mkdtempSync(join(tmpdir(), 'sy-mnt-'));
  const commands = commandsIn(place);
  const run = async (line: string, code = 0) => {
    const answer = await commands.run(...line.split(' '));
    expect(answer.code, `${line}: ${JSON.stringify(answer.result)} ${answer.said}`).toBe(code);
    return answer.result;
  };
  const status = async () => ((await run('cluster list'))['clusters'] as ClusterView[])[0];
  const onHost = (number: number, line: string) => {
    const home = labLayout(labRootFor(join(place, 'state'))).home(`host-${number}`);
    const { runtime, release } = JSON.parse(
      readFileSync(globSync(join(home, '.synod/nodes/*/launch.json'))[0]!, 'utf8'),
    );
    return spawnSync(runtime, [release, 'maintenance', ...line.split(' ')], { env: { ...process.env, HOME: home } })
      .status;
  };
  onTestFinished(async () => {
    await run('lab down --yes');
    commands.close();
    rmSync(place, { recursive: true });
  }, 60_000);
  await run('lab up --hosts 3');
  await run('cluster create orders --hosts host-1,host-2,host-3');
  const { memberSlot: first, nodeId } = await until('a leader', async () => (await status())?.leader);
  const second = (first % 3) + 1;

  await run(`host maintenance enter host-${first} --wait 1m`);
  const during = await status();
  expect(during?.maintenance?.nodeId).toBe(nodeId);
  expect(during?.leader?.nodeId).not.toBe(nodeId);
  expect(onHost(second, 'enter')).toBe(3);
  expect(onHost(second, 'enter --for soon')).toBe(2);
  expect(JSON.stringify(await run('cluster restart orders', 1))).toContain(`host-${first} is in maintenance`);

  await run(`node stop node-${first} --yes`);
  expect(JSON.stringify(await run(`host maintenance exit host-${first} --wait 0s`, 1))).toContain('"notBack"');
  await run(`host maintenance exit host-${first} --force`);
  expect(onHost(first, 'enter')).toBe(1);
  expect(onHost(second, 'enter --allow-degraded')).toBe(4);

  await run(`node start node-${first}`);
  expect(onHost(second, 'enter --wait 1m')).toBe(0);
  expect(JSON.stringify(await run(`host maintenance enter host-${first}`, 1))).toContain('"busy"');
  expect(onHost(second, 'exit')).toBe(0);
  expect((await status())?.maintenance).toBeUndefined();
});
