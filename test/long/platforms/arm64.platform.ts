/** An arm64 node under qemu in a cluster with two x64 nodes. `etcdctl` is the judge. */
import { execFile } from 'node:child_process';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, it } from 'vitest';
import { labDown, labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import type { LabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { sha256OfFile } from '../../../electron/engine/hosts/ssh/upload.ts';
import { hostRuntimes } from '../../../electron/engine/state/computer/host-runtime.ts';
import { dist, synodArguments } from '../../fixtures/built.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { nodeWithArm64Host } from './qemu.ts';

/** An emulated node is many times slower. */
const EMULATED_MS = 180_000;
const [X64, ARM64] = [0, 2];

const folder = mkdtempSync(join(tmpdir(), 'sy-'));
const [peerPort, clientPort] = await freePorts(2);
let lab: LabState;
let tls: Record<'ca' | 'cert' | 'key', string>;

beforeAll(async () => {
  const server = { execPath: nodeWithArm64Host(join(folder, 'qemu'), 'host-3'), script: join(dist, 'lab/server.js') };
  lab = await labUp({ root: join(folder, 'lab'), hosts: 3, server });
  return async () => {
    await labDown(lab.root);
    rmSync(folder, { recursive: true, force: true });
  };
});

const run = async (program: string, words: string[]) => (await promisify(execFile)(program, words)).stdout.trim();
const synod = (command: string) =>
  run(process.execPath, [...synodArguments(), '--state', join(folder, 'state'), ...command.split(' ')]);

function etcdctl(host: number, command: string): Promise<string> {
  const endpoint = `--endpoints=https://${lab.hosts[host]?.address}:${clientPort}`;
  const words = [endpoint, `--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`, ...command.split(' ')];
  return until(`etcdctl ${command}`, () => run('etcdctl', words), EMULATED_MS);
}

it('a cluster of x64 and arm64 hosts installs the pinned runtime for the architecture of each host', async () => {
  for (const { name, address, sshPort, hostKeyFingerprint } of lab.hosts) {
    const login = `--user ${lab.user} --key ${lab.clientKeyPath} --fingerprint ${hostKeyFingerprint}`;
    await synod(`host add ${name} --address ${address} --port ${sshPort} ${login}`);
  }
  const file = join(folder, 'mixed.yaml');
  const cluster = { name: 'mixed', hosts: lab.hosts.map(({ name }) => name), settings: { 'election-timeout': '3s' } };
  writeFileSync(file, JSON.stringify({ ...cluster, 'peer-port': peerPort, 'client-port': clientPort }));
  // The first request comes while qemu still translates the code for it, and may time out. Synod then asks for a repeat.
  await until('the cluster', () => synod(`cluster apply --file ${file} --yes`).then(() => true), EMULATED_MS);
  ({ tls } = JSON.parse(await synod('--json cluster access mixed')));
  const runtimes = lab.hosts.flatMap(({ home }) => globSync(join(home, '.synod/runtime/*/node')));
  const { x64, arm64 } = hostRuntimes;
  expect(await Promise.all(runtimes.map((path) => sha256OfFile(path)))).toEqual(
    [x64, x64, arm64].map(({ patchedSha256 }) => patchedSha256),
  );
});

it('an arm64 node replicates writes from and to x64 nodes, as a follower and as the leader', async () => {
  await etcdctl(X64, 'put a from-x64');
  expect(await etcdctl(ARM64, 'get a --print-value-only')).toBe('from-x64');
  const leads = async () => (await etcdctl(ARM64, 'endpoint status')).split(', ')[4] === 'true';
  await until('its leadership', async () => (await leads()) || synod('failover node-3').then(leads), EMULATED_MS);
  await etcdctl(ARM64, 'put b from-arm64');
  expect(await etcdctl(X64, 'get b --print-value-only')).toBe('from-arm64');
});

it('a killed arm64 node restarts, catches up and has the same hash as an x64 node', async () => {
  await synod('node kill node-3 --yes');
  await etcdctl(X64, 'put c meanwhile');
  expect(await etcdctl(ARM64, 'get a d --print-value-only')).toBe('from-x64\nfrom-arm64\nmeanwhile');
  const hashOf = async (host: number) => JSON.parse(await etcdctl(host, 'endpoint hashkv -w json'))[0].HashKV.hash;
  const hash = await hashOf(X64);
  expect(hash).toBeGreaterThan(0);
  expect(await hashOf(ARM64)).toBe(hash);
});
