/**
 * `npm run bench -- lost-majority`: how long `synod cluster recover` takes on real hosts of the lab (which takes root),
 * after two of three lost power. The limit is 30 s with 100 MB. No console is open, and the lost hosts do not refuse
 * connections but stay silent. Afterwards they boot again, and their nodes must stand down by themselves.
 *
 *   --megabytes N     of values; default 100
 *   --json            for machines
 */
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runChange } from '../../electron/contract/change-kinds.ts';
import { nodeExitCodes } from '../../cluster-node/shared/contract/common/exit-codes.ts';
import { EtcdClient } from '../../electron/engine/hosts/etcd/client.ts';
import { startSynod } from '../fixtures/cli/synod.ts';
import { buildResources, makeStateDir, startEngine, succeeded } from '../fixtures/engine/engine-under-test.ts';
import { until } from '../fixtures/until.ts';
import { addLabHost } from '../fixtures/hosts/lab-fleet.ts';
import { type Lab, startLab } from '../lab/lab.ts';

const LIMIT_SECONDS = 30;
const VALUE_BYTES = 10_000;
const WRITERS = 16;
const DEADLINE_MS = 300_000;

export async function benchLostMajority(args: readonly string[]): Promise<void> {
  const options = { megabytes: { type: 'string', default: '100' }, json: { type: 'boolean' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  const keys = Math.ceil((Number(values.megabytes) * 1e6) / VALUE_BYTES);
  if (!(keys > 0)) throw Object.assign(new Error('--megabytes takes a positive number'), { code: 'ERR_PARSE_ARGS' });
  const stateDir = makeStateDir();
  await using lab = await startLab({ hosts: Array.from({ length: 3 }, () => ({ dataDiskMiB: 2048 })) });
  try {
    const figures = await measure(lab, { stateDir, keys });
    const lines = Object.entries(figures).map(([name, figure]) => `${name}: ${figure}`);
    process.stdout.write(`${values.json ? JSON.stringify(figures) : lines.join('\n')}\n`);
    if (figures.commandSeconds > LIMIT_SECONDS || figures.missingKeys > 0) process.exitCode = 1;
  } finally {
    rmSync(stateDir, { recursive: true, force: true });
  }
}

async function measure(lab: Lab, { stateDir, keys }: { stateDir: string; keys: number }) {
  const client = await provision(lab, stateDir);
  try {
    const written = await fill(client, keys);
    const lost = lab.hosts.slice(1);
    await Promise.all(lost.map((host) => host.cut()));
    await until('writes stop', () =>
      client.put('probe', '').then(
        () => false,
        () => true,
      ),
    );
    const beganMs = performance.now();
    const secondsSince = (ms: number) => Number(((performance.now() - ms) / 1000).toFixed(1));
    const command = startSynod(['--state', stateDir, 'cluster', 'recover', 'bench', '--confirm', 'bench']);
    command.process.stderr?.pipe(process.stderr, { end: false });
    const serves = until('a write', () => client.put('probe', ''), DEADLINE_MS).then(() => secondsSince(beganMs));
    serves.catch(() => undefined);
    if ((await command.exited) !== 0) throw new Error('the recovery failed');
    const commandSeconds = secondsSince(beganMs);
    const firstWriteSeconds = await serves;
    for await (const { key, value } of client.listPrefix('bench/', { pageSize: 200 }))
      if (written.get(Buffer.from(key).toString()) === digestOf(value)) written.delete(Buffer.from(key).toString());
    await Promise.all(lost.map((host) => host.boot()));
    const bootedMs = performance.now();
    const status = `systemctl show --property ExecMainStatus --value "$(basename /etc/systemd/system/synod-*.service)"`;
    for (const host of lost)
      await until(
        `${host.name} stands down`,
        async () => Number(await host.root(status)) === nodeExitCodes.superseded,
        DEADLINE_MS,
      );
    const stoodDownSecondsAfterBoot = secondsSince(bootedMs);
    return { keys, missingKeys: written.size, firstWriteSeconds, commandSeconds, stoodDownSecondsAfterBoot };
  } finally {
    client.close();
  }
}

/** Returns a client of the first node. */
async function provision({ hosts }: Lab, stateDir: string): Promise<EtcdClient> {
  const { engine, client } = await startEngine(stateDir, await buildResources(join(stateDir, 'dist')));
  try {
    const hostIds = await Promise.all(hosts.map((host) => addLabHost(client, host, { name: host.name, user: 'ops' })));
    const dataFolders = Object.fromEntries(hostIds.map((hostId) => [hostId, '/srv/data']));
    const wanted = { name: 'bench', hostIds, place: 'system', dataFolders, peerPort: null, clientPort: null } as const;
    const { clusterId, operationId } = await runChange(client, { kind: 'clusterCreate', ...wanted });
    await succeeded(client, operationId);
    const { endpoints, tls: files } = await client.clusters.access({ clusterId });
    const read = (path = '') => readFileSync(path, 'utf8');
    const tls = { ca: read(files?.ca), cert: read(files?.cert), key: read(files?.key) };
    return new EtcdClient({ endpoint: endpoints[0] ?? '', tls }, { callMs: 5000, connectMs: 1000 });
  } finally {
    await engine.close();
  }
}

/** Writes values that do not compress. Returns their digests by key. */
async function fill(client: EtcdClient, keys: number): Promise<Map<string, string>> {
  const written = new Map<string, string>();
  const write = async () => {
    while (written.size < keys) {
      const [key, value] = [`bench/${written.size}`, randomBytes(VALUE_BYTES)];
      written.set(key, digestOf(value));
      await until(`${key} is written`, () => client.put(key, value), DEADLINE_MS);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return written;
}

function digestOf(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex');
}
