/**
 * Client libraries do the job of a service: each takes a lock on a lease and follows the key "order". It answers every order with a
 * transaction that needs the lock. Its program in jobs/ connects with the lines of the manual.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { until } from '../../fixtures/until.ts';
import { openSite, WAIT_MS } from './client-site.ts';
import { GO_CLIENT, goSettings } from '../../run/setup/places.ts';

interface Library {
  readonly heading: string;
  /** In place of the nodes' address. */
  readonly host?: string;
  readonly job: string;
  readonly command: string;
  readonly whyNot?: () => string | false;
  readonly prepare?: (dir: string) => unknown;
}

const libraries: Library[] = [
  {
    heading: 'Node',
    host: 'localhost',
    job: 'job.mjs',
    command: `"${process.execPath}" job.mjs`,
    prepare: (dir) => symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(dir, 'node_modules')),
  },
  {
    heading: 'Python',
    job: 'job.py',
    command: '/usr/bin/python3 -u job.py',
    whyNot: () =>
      spawnSync('/usr/bin/python3', ['-c', 'import etcd3']).status !== 0 && "Debian's python3-etcd3 is not installed",
  },
  {
    heading: 'Go',
    job: 'job.go',
    command: './job',
    whyNot: () =>
      ![GO_CLIENT, '/usr/bin/go'].every(existsSync) &&
      "Debian's golang-go and golang-etcd-server-dev are not installed",
    prepare: (cwd) => promisify(execFile)('env', [...goSettings, '/usr/bin/go', 'build', 'job.go'], { cwd }),
  },
];

test.for(libraries)(
  '$heading keeps its lock and its watch through a killed leader',
  { timeout: 400_000 },
  async (library, context) => {
    const reason = library.whyNot?.();
    if (reason) context.skip(reason);
    const site = await openSite(context);
    const job = readFileSync(join(import.meta.dirname, 'jobs', library.job), 'utf8');
    site.write(
      library.job,
      job.replace(/^.*The lines of the manual.*$/m, () =>
        site.lines(library.heading).replaceAll('127.0.0.1', library.host ?? '127.0.0.1'),
      ),
    );
    await library.prepare?.(site.dir);
    const child = site.start(library.command);
    const says = async (line: string) => {
      await until(line, () => site.output().includes(line) || child.exitCode !== null, WAIT_MS);
      expect(site.output()).toContain(line);
    };
    await says('has the lock');
    await site.put('order', 'first');
    await says('served first');
    await site.killLeader();
    for (const order of ['second', 'last']) await site.put('order', order);
    await says('released the lock');

    const client = site.cluster.client(await site.cluster.leader(site.cluster.nodes, WAIT_MS));
    context.onTestFinished(() => client.close());
    await until('a read through the quorum', () => client.get('order'), WAIT_MS);
    expect([...(await client.all()).keys()]).toEqual([
      'config/limits',
      'order',
      'served/first',
      'served/last',
      'served/second',
    ]);
  },
);
