/** etcd's own command line against our API: Debian's etcdctl 3.4. */
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type ClientServer, createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { until } from '../../../fixtures/until.ts';
import { ETCDCTL, hasEtcdctl } from '../../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';

const run = promisify(execFile);
const env = { ...process.env, ETCDCTL_API: '3' };
const port = new SingleMachinePort();
let server: ClientServer;
let endpoint: string;

beforeAll(async () => {
  server = createClientServer(port, null);
  endpoint = `127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
});
afterAll(() => server.close(10));

const flags = () => [`--endpoints=${endpoint}`, '--command-timeout=3s', '--dial-timeout=2s'];
async function etcdctl(...args: string[]): Promise<string> {
  return (await run(ETCDCTL, [...flags(), ...args], { env })).stdout.trim();
}

function etcdctlReading(input: string, ...args: string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(ETCDCTL, [...flags(), ...args], { env, stdio: ['pipe', 'pipe', 'ignore'] });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.on('error', reject).on('close', () => resolve(output.trim()));
    child.stdin.end(input);
  });
}

describe.skipIf(!hasEtcdctl)('etcdctl (skipped: no etcdctl where it is not installed)', () => {
  test('puts, gets by key, prefix and revision, and deletes', async () => {
    expect(await etcdctl('put', 'p/a', '1')).toBe('OK');
    expect(await etcdctl('put', 'p/b', 'two words')).toBe('OK');
    expect(await etcdctl('put', 'p/a', '3', '--prev-kv')).toBe('OK\np/a\n1');
    expect(await etcdctl('get', 'p/a')).toBe('p/a\n3');
    expect(await etcdctl('get', 'p/', '--prefix')).toBe('p/a\n3\np/b\ntwo words');
    expect(await etcdctl('get', 'p/a', '--rev=2', '--print-value-only')).toBe('1');
    expect(await etcdctl('get', '', '--prefix', '--keys-only', '--sort-by=MODIFY', '--order=DESCEND')).toBe(
      'p/a\n\np/b',
    );
    expect(await etcdctl('del', 'p/', '--prefix', '--prev-kv')).toBe('2\np/a\n3\np/b\ntwo words');
  });

  test('retries a write that was refused because of a backlogged disk', async () => {
    const propose = vi.spyOn(port, 'propose').mockRejectedValueOnce(new NodeUnavailableError('slowDisk', false));
    expect(await etcdctl('del', 'absent')).toBe('0');
    expect(propose).toHaveBeenCalledTimes(2);
    propose.mockRestore();
  });

  test('runs the success or the failure branch of a transaction', async () => {
    const input = 'mod("t") = "0"\n\nput t created\nget t\n\nget t\n\n';
    expect((await etcdctlReading(input, 'txn')).split('\n').filter(Boolean)).toEqual(['SUCCESS', 'OK', 't', 'created']);
    expect((await etcdctlReading(input, 'txn')).split('\n').filter(Boolean)).toEqual(['FAILURE', 't', 'created']);
  });

  test('shows the endpoint status, endpoint health and member list', async () => {
    const [status] = JSON.parse(await etcdctl('endpoint', 'status', '-w', 'json')) as [
      { Status: { version: string; leader: number; header: { member_id: number } } },
    ];
    expect(status.Status.version).toBe('3.6.14');
    expect(status.Status.leader).toBe(status.Status.header.member_id);
    expect(
      (await run(ETCDCTL, [...flags(), 'endpoint', 'health'], { env })).stderr + (await etcdctl('endpoint', 'health')),
    ).toContain('is healthy');
    expect(await etcdctl('member', 'list')).toContain(
      'started, node-1, https://127.0.0.1:1, http://127.0.0.1:1, false',
    );
  });

  test('lists an alarm that a node has raised, until it clears', async () => {
    port.trouble = { noSpace: false, corrupt: true };
    expect(await etcdctl('alarm', 'list')).toContain('alarm:CORRUPT');
    port.trouble = null;
    expect(await etcdctl('alarm', 'list')).toBe('');
  });

  test('compacts, and gets an error for a read below the compacted revision', async () => {
    await etcdctl('put', 'c', '1');
    await etcdctl('put', 'c', '2');
    const { header } = JSON.parse(await etcdctl('get', 'c', '-w', 'json')) as { header: { revision: number } };
    expect(await etcdctl('compaction', String(header.revision))).toBe(`compacted revision ${header.revision}`);
    await expect(etcdctl('get', 'c', `--rev=${header.revision - 1}`)).rejects.toMatchObject({
      stderr: expect.stringContaining('etcdserver: mvcc: required revision has been compacted') as string,
    });
  });

  test('watches from a past revision, and then gets new events', async () => {
    await etcdctl('put', 'w/a', '1');
    const { header } = JSON.parse(await etcdctl('get', 'w/a', '-w', 'json')) as { header: { revision: number } };
    const watching = spawn(ETCDCTL, [...flags(), 'watch', 'w/', '--prefix', `--rev=${header.revision}`], { env });
    let heard = '';
    watching.stdout.on('data', (chunk: Buffer) => (heard += chunk.toString()));
    try {
      await until('the past', () => heard === 'PUT\nw/a\n1\n');
      await etcdctl('del', 'w/a');
      await until('the present', () => heard === 'PUT\nw/a\n1\nDELETE\nw/a\n\n');
    } finally {
      watching.kill();
    }
  });

  test('grants, lists, renews and revokes a lease with a key', async () => {
    const granted = await etcdctl('lease', 'grant', '60');
    const id = granted.split(' ')[1] as string;
    expect(granted).toBe(`lease ${id} granted with TTL(60s)`);
    await etcdctl('put', 'l/a', '1', `--lease=${id}`);
    expect(await etcdctl('lease', 'list')).toBe(`found 1 leases\n${id}`);
    expect(await etcdctl('lease', 'keep-alive', '--once', id)).toBe(`lease ${id} keepalived with TTL(60)`);
    expect(await etcdctl('lease', 'timetolive', id, '--keys')).toMatch(
      /granted with TTL\(60s\).* attached keys\(\[l\/a\]\)/,
    );
    expect(await etcdctl('lease', 'revoke', id)).toBe(`lease ${id} revoked`);
    expect(await etcdctl('get', 'l/a')).toBe('');
  });

  test('gives a lock to one holder at a time, and frees it when the holder exits', async () => {
    const held = await Promise.all(
      [1, 2, 3, 4].map((holder) =>
        etcdctl('lock', 'the-lock', '--', '/bin/sh', '-c', `date +%s%N; sleep 0.1; date +%s%N; echo ${holder}`),
      ),
    );
    const spans = held.map((text) => text.split('\n').map(Number)).sort(([a = 0], [b = 0]) => a - b);
    for (const [at, [from = 0]] of spans.entries()) expect(from).toBeGreaterThan(spans[at - 1]?.[1] ?? 0);
    expect(await etcdctl('get', 'the-lock', '--prefix')).toBe('');
  });

  test('elects one leader, and the next candidate when the first resigns', async () => {
    const first = spawn(ETCDCTL, [...flags(), 'elect', 'e', 'one'], { env });
    const second = { process: first, heard: '' };
    try {
      await until('the first', async () => (await etcdctl('get', 'e/', '--prefix', '--print-value-only')) === 'one');
      second.process = spawn(ETCDCTL, [...flags(), 'elect', 'e', 'two'], { env });
      second.process.stdout?.on('data', (chunk: Buffer) => (second.heard += chunk.toString()));
      await until(
        'a candidate',
        async () => (await etcdctl('get', 'e/', '--prefix', '--keys-only')).split('e/').length === 3,
      );
      expect(second.heard).toBe('');
      first.kill('SIGINT');
      await until('the second', () => second.heard.endsWith('two\n'));
    } finally {
      first.kill();
      second.process.kill();
    }
  });

  test('runs defrag, endpoint hashkv and move-leader', async () => {
    expect(await etcdctl('defrag')).toContain('Finished defragmenting etcd member');
    const hash = async () => (await etcdctl('endpoint', 'hashkv')).split(', ')[1];
    const before = await hash();
    await etcdctl('put', 'h', '1');
    expect(await hash()).not.toBe(before);
    await etcdctl('del', 'h');
    expect(await hash()).toBe(before);
    const [, second] = (await etcdctl('member', 'list')).split('\n').map((line) => line.split(', ')[0] ?? '');
    expect(await etcdctl('move-leader', second ?? '')).toContain(`to ${second}`);
    await expect(etcdctl('move-leader', '1234')).rejects.toMatchObject({
      stderr: expect.stringContaining('bad leader transferee') as string,
    });
  });

  test('saves a snapshot that ends with its SHA-256 hash', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sy-save-'));
    try {
      const path = join(folder, 'a.db');
      expect(await etcdctl('snapshot', 'save', path)).toContain(`Snapshot saved at ${path}`);
      const bytes = readFileSync(path);
      expect(bytes.length % 512).toBe(32);
      expect(createHash('sha256').update(bytes.subarray(0, -32)).digest().equals(bytes.subarray(-32))).toBe(true);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
