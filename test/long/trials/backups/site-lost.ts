/**
 * `npm run test:long -- site-lost`: scheduled backups from the first command to the worst day, on the command line. While no
 * console runs, the nodes send an encrypted backup to SeaweedFS. It is restored in place. Then all hosts and the state
 * folder are lost, and a new console restores from S3. It needs `age`, and SeaweedFS (conda-forge's `seaweedfs`).
 *
 *   --weed PROGRAM    default: weed
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { labRootFor } from '../../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../../electron/engine/hosts/lab/lab-state.ts';
import { until } from '../../../fixtures/until.ts';
import { consoleIn } from '../../../bench/backups/console.ts';
import { startSeaweed } from '../../../bench/backups/seaweed.ts';

export async function benchSiteLost(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { weed: { type: 'string', default: 'weed' } } });
  const place = mkdtempSync(join(tmpdir(), 'sy-lost-'));
  const [first, second] = [consoleIn(join(place, 'first')), consoleIn(join(place, 'second'))];
  try {
    using s3 = await startSeaweed(values.weed, join(place, 's3'));
    const key = join(place, 'key');
    execFileSync('age-keygen', ['-o', key], { stdio: 'ignore' });
    const recipient = String(execFileSync('age-keygen', ['-y', key])).trim();
    const store = `${s3.url}/site/a`;
    const login = `--s3-access-key ${s3.accessKey} --s3-secret-stdin --s3-ca ${s3.caPath}`;

    await first.run('lab up --hosts 3');
    await first.run('cluster create orders --hosts host-1,host-2,host-3 --backup-every 1m');
    await first.run('kv put colour blue');
    await first.run(`backup configure orders --encrypt-to ${recipient} --to ${store} ${login}`, { stdin: 'wrong' });
    assert.match(await first.run('backup test orders', { exitCode: 1 }), /403/);
    await first.run('backup configure orders --s3-secret-stdin', { stdin: s3.secretKey });
    const [name = ''] = /orders\.c-\S+/.exec(await first.run('backup test orders')) ?? [];
    const sinceUnixMs = Date.now();

    const homes = (await readLabState(labRootFor(first.state)))?.hosts.map(({ home }) => home) ?? [];
    const notes = () => homes.flatMap((home) => globSync(join(home, '.synod/nodes/*/data/backups/*.json')));
    await until('a second copy', () => notes().filter((path) => path.endsWith(`${name}.json`)).length > 1);
    assert.match(await first.run('backup list orders'), new RegExp(`${name}  \\(host-\\d, host-\\d, S3\\)`));
    assert.match(await first.run('cluster status orders'), /backups: last successful backup/);
    await first.run(`backup save ${name} --to saved.age`);
    execFileSync('age', ['-d', '-i', key, '-o', join(place, 'plain'), join(place, 'first/saved.age')]);
    await first.run(`backup verify ${join(place, 'plain')}`);
    const found = spawnSync('grep', ['-rlaF', '-f', '-', first.state, ...homes], { input: s3.secretKey }).stdout;
    const holders = new Set(
      String(found)
        .trim()
        .split('\n')
        .map((path) => basename(path)),
    );
    assert.deepEqual([...holders].sort(), ['duties.json', 'secrets.json']);

    const file = join(place, 'orders.yaml');
    const written = await first.run('cluster file orders');
    writeFileSync(file, written);
    await first.run(`cluster plan --file ${file}`);
    writeFileSync(file, written.replace('24h,7d,4w', '2h,1d'));
    await first.run(`cluster apply --file ${file} --yes`);
    assert.match(
      await first.run('cluster status orders'),
      /keeping 2 hourly and 1 daily, encrypted, destination https/,
    );

    await first.run('kv del colour --yes');
    await first.run(`cluster restore ${name} --into orders --confirm orders`, { exitCode: 1 });
    await first.run(`cluster restore ${name} --into orders --confirm orders --identity ${key}`);
    assert.match(await first.run('kv get colour'), /blue/);
    assert.ok(
      notes().some((path) => path.endsWith(`${name}.json`)),
      'the hosts keep their backups',
    );
    const isNew = (path: string) => JSON.parse(readFileSync(path, 'utf8')).createdAtUnixMs > sinceUnixMs;
    const newOnes = () => [...Map.groupBy(notes().filter(isNew), (path) => basename(path)).values()];
    await until('a backup that nobody has asked for', () => newOnes().some((copies) => copies.length > 1), 180_000);
    await first.close();

    await second.run('lab up --hosts 1');
    const listed = await second.run(`backup list --from ${store} ${login}`, { stdin: s3.secretKey });
    assert.ok(!listed.split('\n')[0]?.includes(name), 'S3 has that backup too');
    const [location] = /https:\S+/.exec(listed) ?? [];
    const restore = `cluster restore ${location} --name orders --confirm orders --accept-loss --hosts host-1 --identity ${key} ${login}`;
    await second.run(restore, { stdin: s3.secretKey });
    assert.match(await second.run('kv get colour'), /blue/);
    await second.run('cluster destroy orders --confirm orders');
  } finally {
    await Promise.all([first.close(), second.close()]);
    rmSync(place, { recursive: true, force: true });
  }
}
