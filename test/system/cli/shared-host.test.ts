/** Two consoles have a cluster each on the same hosts, and neither has adopted the other's. Never ask for a reboot here. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';
import { until } from '../../fixtures/until.ts';

interface Lab {
  readonly user: string;
  readonly clientKeyPath: string;
  readonly hosts: readonly { name: string; address: string; sshPort: number; hostKeyFingerprint: string }[];
}

function consoleIn(folder: string) {
  mkdirSync(folder);
  const commands = commandsIn(folder);
  const run = async (line: string, code = 0) => {
    const { code: ended, result, said } = await commands.run(...line.split(' '));
    const all = `${JSON.stringify(result)} ${said}`;
    expect(ended, `${line}: ${all}`).toBe(code);
    return all;
  };
  const cluster = async () => ((await commands.run('cluster', 'list')).result['clusters'] as ClusterView[])[0];
  return { run, cluster, close: commands.close };
}

test('an admin console refuses host maintenance that would break the quorum of a cluster that another console manages', {
  timeout: 300_000,
}, async () => {
  const place = mkdtempSync(join(tmpdir(), 'sy-shr-'));
  const [ann, bob] = [consoleIn(join(place, 'a')), consoleIn(join(place, 'b'))];
  onTestFinished(async () => {
    bob.close();
    await ann.run('lab down --yes');
    ann.close();
    rmSync(place, { recursive: true });
  }, 60_000);
  await ann.run('lab up --hosts 3');
  await ann.run('cluster create orders --hosts host-1,host-2,host-3');
  const lab = JSON.parse(readFileSync(join(labRootFor(join(place, 'a/state')), 'lab.json'), 'utf8')) as Lab;
  for (const { name, address, sshPort, hostKeyFingerprint } of lab.hosts)
    await bob.run(
      `host add ${name} --address ${address} --port ${sshPort} --user ${lab.user} --key ${lab.clientKeyPath} --fingerprint ${hostKeyFingerprint}`,
    );

  expect(await bob.run('host maintenance enter host-3 --wait 1m')).toContain('node-3 of orders');
  await until('the other console sees it', async () => (await ann.cluster())?.maintenance);
  await bob.run('host maintenance exit host-3');
  await until('the other console sees its end', async () => (await ann.cluster())?.maintenance === undefined);

  await ann.run('node stop node-1 --yes');
  const refusal = await bob.run('host maintenance enter host-3', 1);
  expect(refusal).toContain('orders would lose its quorum without node-3');
  expect(refusal).toContain('cluster adopt --host host-3 --cluster orders');

  expect(await bob.run('host remove host-2 --yes', 2)).toContain('node-2 of orders');
  await bob.run('host remove host-2 --confirm host-2');

  await bob.run('cluster create other --hosts host-3 --peer-port 23800 --client-port 23790');
  const drill = join(place, 'drill.yaml');
  writeFileSync(drill, 'name: off\nsteps:\n  - { run: "true", undo: "true", on: host-1, stops: leader, for: 10 s }\n');
  const runDrill = () => bob.run(`drill run ${drill} --allow-commands --yes`, 1);
  const refused = await runDrill();
  expect(refused).toContain('host-3 also has node-3 of orders');
  expect(refused).toContain('which another cluster cannot spare');
  await ann.run('node start node-1');
  expect(await runDrill()).toContain('did not stop node-1');
  await until('the drill has released the lock', async () => (await ann.cluster())?.maintenance === undefined);
  await bob.run('cluster destroy other --confirm other');
});
