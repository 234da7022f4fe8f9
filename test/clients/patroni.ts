/** Two members of Patroni, pg1 and pg2, with their PostgreSQL on this computer. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../fixtures/free-ports.ts';
import type { LabHost } from '../lab/host.ts';

export const password = 'only-here';
const POSTGRES = '/usr/lib/postgresql';
export const missing = whyNot();

/** PostgreSQL refuses to run as root. */
const asUser =
  process.getuid?.() === 0 ? ['setpriv', '--reuid', 'postgres', '--regid', 'postgres', '--clear-groups'] : [];

function whyNot(): string | null {
  if (spawnSync('patroni', ['--version']).status !== 0) return 'patroni is not installed (Debian: patroni)';
  if (spawnSync('/usr/bin/python3', ['-c', 'import etcd, idna, psycopg2']).status !== 0)
    return 'Patroni lacks modules (Debian: python3-etcd, python3-idna, python3-psycopg2)';
  if (!existsSync(POSTGRES)) return 'PostgreSQL is not installed (Debian: postgresql)';
  if (process.getuid?.() === 0 && spawnSync('id', ['postgres']).status !== 0) return 'there is no user "postgres"';
  return null;
}

interface PatroniOptions {
  /** The certificates, by name. */
  readonly files: Record<string, string>;
  /** The part of a member's configuration that names the cluster. */
  readonly storeOf: (at: number) => object;
  /** The members use the networks of these hosts instead of the loopback address. */
  readonly hosts?: readonly LabHost[];
  readonly leaseSeconds?: number;
}

export async function startPatroni(dir: string, { files, storeOf, hosts = [], leaseSeconds = 20 }: PatroniOptions) {
  const processes: ChildProcess[] = [];
  chmodSync(dir, 0o755);
  const ports = await freePorts(4);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text, { mode: 0o644 });
  for (const at of [0, 1]) {
    const name = `pg${at + 1}`;
    const address = hosts[at]?.address ?? '127.0.0.1';
    mkdirSync(join(dir, name));
    writeFileSync(
      join(dir, `${name}.json`),
      JSON.stringify({
        ...configurationOf(dir, name, {
          rest: `${address}:${ports[at]}`,
          sql: `${address}:${ports[at + 2]}`,
          ttl: leaseSeconds,
        }),
        ...storeOf(at),
      }),
    );
  }
  if (asUser.length > 0) execFileSync('chown', ['-R', 'postgres', dir]);
  for (const [at, name] of ['pg1', 'pg2'].entries()) {
    // With --pid, nsenter would fork and pass no signal on.
    const inNetwork = (await hosts[at]?.inNetwork(['env']))?.filter((word) => word !== '--pid') ?? [];
    const words = [...inNetwork, ...asUser, 'env', `HOME=${dir}`, 'patroni', join(dir, `${name}.json`)];
    const log = openSync(join(dir, `${name}.log`), 'w');
    processes.push(spawn('env', words, { cwd: dir, stdio: ['ignore', log, log] }));
  }
  return { restPorts: ports.slice(0, 2), sqlPorts: ports.slice(2), stop: () => Promise.all(processes.map(end)) };
}

/** JSON is YAML. */
function configurationOf(
  dir: string,
  name: string,
  { rest, sql, ttl }: { rest: string; sql: string; ttl: number },
): object {
  const [version = ''] = readdirSync(POSTGRES).toSorted().toReversed();
  return {
    scope: 'orders',
    name,
    restapi: { listen: rest, connect_address: rest },
    bootstrap: {
      dcs: { ttl, loop_wait: 1, retry_timeout: 9 },
      initdb: ['no-sync'],
      pg_hba: ['host replication replicator samenet md5', 'host all all samenet md5'],
    },
    postgresql: {
      listen: sql,
      connect_address: sql,
      data_dir: join(dir, name, 'data'),
      bin_dir: join(POSTGRES, version, 'bin'),
      pgpass: join(dir, name, 'pgpass'),
      authentication: {
        replication: { username: 'replicator', password },
        superuser: { username: 'postgres', password },
      },
      parameters: { unix_socket_directories: join(dir, name) },
    },
  };
}

/** PostgreSQL stops with it. */
async function end(patroni: ChildProcess): Promise<void> {
  if (patroni.exitCode !== null || patroni.signalCode !== null) return;
  const ended = once(patroni, 'exit');
  patroni.kill('SIGTERM');
  const killing = setTimeout(() => patroni.kill('SIGKILL'), 20_000);
  await ended;
  clearTimeout(killing);
}
