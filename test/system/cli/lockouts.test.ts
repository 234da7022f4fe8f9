/** `--yes` alone never locks out a working client, and all nodes have the same settings. etcdctl is the client. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { commandsIn, isBuilt } from '../../fixtures/cli/synod.ts';
import { ETCDCTL, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';

const tlsSchema = z.object({ ca: z.string(), cert: z.string(), key: z.string() });
const accessSchema = z.object({ endpoints: z.array(z.string()), tls: tlsSchema });
const LARGE = 'x'.repeat(100_000);

describe.skipIf(!isBuilt || !hasEtcdctl)('the CLI with only --yes (needs etcdctl)', { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-lockouts-'));
  const commands = commandsIn(folder);
  const synod = async (line: string, exitCode = 0) => {
    const answer = await commands.run(...line.split(' '));
    const said = answer.said + JSON.stringify(answer.result);
    expect(answer.code, `${line}: ${said}`).toBe(exitCode);
    return { ...answer, said };
  };
  let access: z.infer<typeof accessSchema>;
  const readAccess = async () => (access = accessSchema.parse((await synod('cluster access orders')).result));
  const at = (node: number) => ['--endpoints', access.endpoints[node] ?? 'none', '--cacert', access.tls.ca];
  const withCertificate = (node: number) => [...at(node), '--cert', access.tls.cert, '--key', access.tls.key];
  const works = (...args: string[]) =>
    new Promise<boolean>((resolve) => void execFile(ETCDCTL, args, (error) => resolve(error === null)));
  const takeLargePuts = () =>
    Promise.all([0, 1, 2].map((node) => works(...withCertificate(node), 'put', 'big', LARGE)));
  const status = async () => JSON.stringify((await synod('cluster status orders')).result);

  beforeAll(async () => {
    await synod('lab up --hosts 3');
    await synod('cluster create orders --hosts host-1,host-2 --max-request-bytes 64KiB');
  }, 240_000);
  afterAll(async () => {
    await commands.run('lab', 'down', '--confirm', 'lab');
    commands.close();
    rmSync(folder, { recursive: true });
  }, 60_000);

  it('a new node does not get a setting that was saved but not applied', async () => {
    await synod('cluster configure orders --max-request-bytes 1MiB');
    await synod('cluster add-node orders host-3 --yes');
    await synod('cluster abandon orders --yes');
    await readAccess();
    expect(await works(...withCertificate(2), 'put', 'small', '1')).toBe(true);
    expect(await takeLargePuts()).toEqual([false, false, false]);
    expect(await status()).not.toContain('settingsDiffer');
  });

  it('the status names a node that runs with another setting, and its advice repairs that', async () => {
    const [config = ''] = globSync(join(folder, 'state/lab/**/host-3/**/.synod/nodes/*/config.json'));
    writeFileSync(
      config,
      readFileSync(config, 'utf8').replace('"maxRequestBytes": 65536', '"maxRequestBytes": 1048576'),
    );
    await synod('node restart node-3 --yes');
    expect(await takeLargePuts()).toEqual([false, false, true]);
    expect(await status()).toMatch(/settingsDiffer.*but largest request 1MiB on node-3.*applyPlan/);
    expect((await synod('cluster apply orders --yes', 2)).said).toContain('the larger requests of operator at');
    await synod('cluster apply orders --yes --refuse-clients');
    expect(await takeLargePuts()).toEqual([false, false, false]);
    expect(await status()).not.toContain('settingsDiffer');
  });

  it('changing an etcd user is refused only if that takes access from a client, even an idle watcher', async () => {
    await synod('auth role add app --yes');
    await synod('auth role grant-permission app readwrite feed/ --prefix --yes');
    await synod('auth user add operator --role app --yes');
    await synod('auth user add spare --role app --yes');
    await synod('auth enable --yes --refuse-clients');
    await until('a put', () => works(...withCertificate(0), 'put', 'feed/a', '1'));
    await synod('auth user add watcher --role app --yes');
    const { tls } = accessSchema.parse((await synod('cluster access orders --user watcher')).result);
    const watch = spawn(ETCDCTL, [...at(1), '--cert', tls.cert, '--key', tls.key, 'watch', 'feed/a', '--rev', '1']);
    onTestFinished(() => void watch.kill());
    await once(watch.stdout, 'data');

    await synod('auth user delete spare --yes');
    for (const line of ['user delete watcher', 'user revoke-role watcher app', 'revoke --user watcher'])
      expect((await synod(`auth ${line} --yes`, 2)).said, line).toMatch(/1 client that is|This refuses watcher/);
    await synod('auth role revoke-permission app feed/ --prefix --yes', 2);
    await synod('auth role delete app --yes', 2);
    const event = once(watch.stdout, 'data');
    expect(await works(...withCertificate(0), 'put', 'feed/a', '2')).toBe(true);
    await event;
    await synod('auth user delete watcher --yes --refuse-clients');
  });

  it('revoking a permission is refused only if a transaction has used one of its keys', async () => {
    for (const folder of ['first', 'second', 'unused'])
      await synod(`auth role grant-permission app readwrite a/b/${folder}/ --prefix --yes`);
    // The operator has written keys outside any folder, which counts as a use of every permission.
    await synod('auth user revoke-role operator app --yes --refuse-clients');
    await synod('auth user add writer --role app --yes');
    const { tls } = accessSchema.parse((await synod('cluster access orders --user writer')).result);
    const txn = spawn(ETCDCTL, [...at(0), '--cert', tls.cert, '--key', tls.key, 'txn']);
    txn.stdin.end('\nput a/b/first/k 1\nput a/b/second/k 1\n\n\n');
    expect(await once(txn, 'exit')).toEqual([0, null]);
    await synod('auth role revoke-permission app a/b/second/ --prefix --yes', 2);
    await synod('auth role revoke-permission app a/b/unused/ --prefix --yes');
    await synod('auth user grant-role operator app --yes');
  });

  it('a declarative cluster file that moves every node to another client port is refused', async () => {
    const path = join(folder, 'orders.yaml');
    const { text } = z.object({ text: z.string() }).parse((await synod('cluster file orders')).result);
    writeFileSync(path, `client-port: 23790\n${text.replace(/^ *client-port:.*\n/gm, '')}`);
    expect((await synod(`cluster apply --file ${path} --yes`, 2)).said).toContain('No present endpoint of orders');
    expect(await works(...withCertificate(0), 'put', 'feed/a', '3')).toBe(true);
  });
});
