/** Under systemd, a drop-in keeps a node from starting. Only the journal has the reason. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { incidentSummary } from '../../../electron/cli/commands/incident-text.ts';
import { describeCluster } from '../../../electron/cli/commands/status-text.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const PATIENCE = { timeout: 40_000, interval: 1000 };

test.runIf(labObstacle() === null)(
  'the status and the incident analysis show the signal and the fatal line of a node that crashes at every start',
  { timeout: 400_000 },
  async () => {
    const [stateDir, lab] = [makeStateDir(), await startLab({ hosts: 1 })];
    onTestFinished(() => lab.down().finally(() => rmSync(stateDir, { recursive: true, force: true })), 60_000);
    const { client, engine } = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    onTestFinished(() => engine.close());
    const host = lab.host(1);
    const hostIds = [await addLabHost(client, host, { name: 'db1', user: 'root' })];
    const request = { name: 'orders', hostIds, peerPort: null, clientPort: null, place: 'system' } as const;
    const { operationId, clusterId } = await runChange(client, { kind: 'clusterCreate', ...request });
    await succeeded(client, operationId);
    const cluster = async () => (await client.fleet.get()).clusters[0]!;
    const { unit } = hostPaths('system').node((await cluster()).nodes[0]!.nodeId);
    const restartWith = (setting: string) =>
      host.root(`mkdir -p ${unit.path}.d; printf '[Service]\\n${setting}\\n' >${unit.path}.d/site.conf
        systemctl daemon-reload; systemctl restart --no-block ${unit.name}`);
    const fromUnixMs = Date.now();
    const status = async () =>
      [describeCluster(await cluster(), [])]
        .flat(3)
        .filter((line) => typeof line === 'string')
        .join('\n');
    const postMortem = async () =>
      incidentSummary(await client.causes.explain({ clusterId, fromUnixMs, toUnixMs: Date.now() })).join('\n');

    await restartWith('MemoryDenyWriteExecute=yes');
    await expect
      .poll(status, PATIENCE)
      .toMatch(/Last error of node-1: SIGTRAP: .*Check failed.*\nnext: See the log of node-1 for the crash/);
    await expect
      .poll(postMortem, PATIENCE)
      .toMatch(/^.*node-1 crashed[^]*Last error of node-1: SIGTRAP: .*Check failed/);
    expect(`${await status()} ${await postMortem()}`).not.toMatch(/killed|sent the signal/i);

    await restartWith('ReadWritePaths=/srv/gone');
    await expect
      .poll(status, PATIENCE)
      .toMatch(/Last error of node-1: exit status 226\/NAMESPACE: .*\/srv\/gone: No such file/);
  },
);
