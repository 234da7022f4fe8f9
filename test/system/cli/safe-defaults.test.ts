/** What a cluster with default settings keeps through changes of members and restores. */
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import * as z from 'zod';
import { commandsIn, isBuilt } from '../../fixtures/cli/synod.ts';
import { admitted } from '../../fixtures/engine/client-files.ts';
import { until } from '../../fixtures/until.ts';

const accessSchema = z.object({ endpoints: z.array(z.string()), tls: z.object({ ca: z.string() }) });

describe.skipIf(!isBuilt)('a cluster with default settings', { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-defaults-'));
  const file = join(folder, 'early.backup');
  const commands = commandsIn(folder);
  const synod = async (line: string, exitCode = 0) => {
    const answer = await commands.run(...line.split(' '));
    expect(answer.code, answer.said + JSON.stringify(answer.result)).toBe(exitCode);
    return answer;
  };
  const onHosts = (pattern: string) => globSync(join(folder, 'state/lab/**/.synod/nodes/*', pattern));
  let removed: { cert: string; key: string };
  const admitsRemoved = async () => {
    const { endpoints, tls } = accessSchema.parse((await synod('cluster access orders')).result);
    return admitted({ endpoints, ca: readFileSync(tls.ca, 'utf8'), ...removed });
  };

  beforeAll(async () => {
    await synod('lab up --hosts 4');
    await synod('cluster create orders --hosts host-1');
    await synod('kv put colour blue');
    await synod(`cluster backup orders --to ${file}`);
  }, 120_000);
  afterAll(async () => {
    await commands.run('lab', 'down', '--confirm', 'lab');
    commands.close();
    rmSync(folder, { recursive: true });
  });

  it("replacing a node first moves a backup that only this node holds, and revokes the old node's access", async () => {
    await synod('backup test orders');
    const [backup = ''] = onHosts('data/backups/*.backup');
    const content = readFileSync(backup);
    const [cert = '', key = ''] = ['pem', 'key'].map((type) =>
      readFileSync(onHosts(`tls/peer.${type}`)[0] ?? '', 'utf8'),
    );
    removed = { cert, key };
    expect(await admitsRemoved()).toEqual([true]);

    await synod('cluster replace-node orders node-1 host-2 --yes');
    const [copy = ''] = onHosts(`data/backups/${basename(backup)}`);
    expect(copy).toContain('host-2');
    expect(readFileSync(copy)).toEqual(content);
    expect(await admitsRemoved()).toEqual([false]);
  });

  it('replacing a node leaves each backup on at least two nodes', async () => {
    await synod('cluster add-node orders host-3 --yes');
    await synod('cluster add-node orders host-4 --yes');
    await synod('cluster replace-node orders node-2 host-1 --yes');
    expect(onHosts('data/backups/*.backup').length).toBeGreaterThanOrEqual(2);
    expect(onHosts('data/backups/*.upload')).toEqual([]);
  });

  it('a restore turns authentication off only with --disable-auth, even while no node runs', async () => {
    await synod('auth enable --yes --refuse-clients');
    await until('the markers', () => onHosts('auth-enabled').length === 3);
    const restore = `cluster restore ${file} --into orders --confirm orders --yes`;
    expect(JSON.stringify(await synod(restore, 2))).toContain('--disable-auth');
    for (const node of [3, 4, 5]) await synod(`node stop node-${node} --yes`);
    expect(JSON.stringify(await synod(restore, 2))).toContain('--disable-auth');

    await synod(`${restore} --disable-auth`);
    await until('the end of the markers', () => onHosts('auth-enabled').length === 0);
    expect(await admitsRemoved()).toEqual([false, false, false]);
  });

  it('removing the node with the last copy of the data from before a restore needs --accept-loss', async () => {
    for (const path of onHosts('data/generation-1').filter((one) => !one.includes('host-3')))
      rmSync(path, { recursive: true });
    const { result } = await synod('cluster remove-node orders node-3 --yes', 1);
    expect(result).toMatchObject({
      error: { kind: 'lossNotAccepted', message: expect.stringContaining('last copy of generation 1') },
    });
    await synod('cluster remove-node orders node-3 --yes --accept-loss');
  });

  it('restoring the same backup a second time starts at a revision above all those used after the first restore', async () => {
    const revisions: number[] = [];
    for (const name of ['first', 'second']) {
      await synod(`cluster restore ${file} --name ${name} --hosts host-2`);
      for (const key of ['a', 'b'])
        revisions.push(Number((await synod(`kv put ${key} 1 --cluster ${name}`)).result['revision']));
      await synod(`cluster destroy ${name} --confirm ${name}`);
    }
    expect(revisions).toEqual([...new Set(revisions)].toSorted((a, b) => a - b));
  });
});
