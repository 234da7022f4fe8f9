/** Two members of Patroni, pg1 and pg2, with their PostgreSQL on this computer. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../fixtures/free-ports.ts';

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

/** `files`: the certificates, by name. `storeOf`: the part of a member's configuration that names the cluster. */
export async function startPatroni(
  dir: string,
  { files, storeOf }: { files: Record<string, string>; storeOf: (at: number) => object },
) {
  const processes: ChildProcess[] = [];
  chmodSync(dir, 0o755);
  const ports = await freePorts(4);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text, { mode: 0o644 });
  for (const at of [0, 1]) {
    const name = `pg${at + 1}`;
    mkdirSync(join(dir, name));
    writeFileSync(
      join(dir, `${name}.json`),
      JSON.stringify({ ...configurationOf(dir, name, { rest: ports[at], sql: ports[at + 2] }), ...storeOf(at) }),
    );
  }
  if (asUser.length > 0) execFileSync('chown', ['-R', 'postgres', dir]);
  for (const name of ['pg1', 'pg2']) {
    const words = [...asUser, 'env', `HOME=${dir}`, 'patroni', join(dir, `${name}.json`)];
    const log = openSync(join(dir, `${name}.log`), 'w');
    processes.push(spawn('env', words, { cwd: dir, stdio: ['ignore', log, log] }));
  }
  return { restPorts: ports.slice(0, 2), sqlPorts: ports.slice(2), stop: () => Promise.all(processes.map(end)) };
}

/** JSON is YAML. */
function configurationOf(
  dir: string,
  name: string,
  ports: { rest: number | undefined; sql: number | undefined },
): object {
  const [version = ''] = readdirSync(POSTGRES).toSorted().toReversed();
  const rest = `127.0.0.1:${ports.rest}`;
  const sql = `127.0.0.1:${ports.sql}`;
  return {
    scope: 'orders',
    name,
    restapi: { listen: rest, connect_address: rest },
    bootstrap: {
      dcs: { ttl: 20, loop_wait: 1, retry_timeout: 9 },
      initdb: ['no-sync'],
      pg_hba: ['host replication replicator 127.0.0.1/32 md5', 'host all all 127.0.0.1/32 md5'],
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
