/** A real etcd of one member on free loopback ports, for comparison. */
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { EtcdClient } from '../../electron/engine/hosts/etcd/client.ts';
import { freePorts } from '../fixtures/free-ports.ts';
import { etcdFolder } from '../setup/places.ts';

export const ETCD = path.join(etcdFolder, 'etcd');
export const ETCDCTL = '/usr/bin/etcdctl';
export const hasEtcd = existsSync(ETCD);
export const hasEtcdctl = existsSync(ETCDCTL);

/** Each release's server, and the program that restores its snapshots. Debian 12 has 3.4. */
export const etcdReleases = {
  '3.5': { server: ETCD, restorer: path.join(etcdFolder, 'etcdutl') },
  '3.4': { server: '/usr/bin/etcd', restorer: ETCDCTL },
};

export interface RealEtcd {
  readonly endpoint: string;
  stop(): Promise<void>;
}

interface EtcdOptions {
  /** A file that etcd is restored from. */
  readonly snapshot?: string | undefined;
  /** A data folder that the caller has restored. */
  readonly dataDir?: string;
  readonly release?: keyof typeof etcdReleases;
  /** Files for mutual TLS. The certificate must be valid for a client too. */
  readonly tls?: Readonly<Record<'ca' | 'cert' | 'key', string>>;
}

export async function startEtcd({ snapshot, dataDir, release = '3.5', tls }: EtcdOptions = {}): Promise<RealEtcd> {
  const { server, restorer } = etcdReleases[release];
  const dir = mkdtempSync(path.join(tmpdir(), 'synod-etcd-'));
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const client = `${tls ? 'https' : 'http'}://127.0.0.1:${clientPort}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  const member = [
    '--name=one',
    `--data-dir=${dataDir ?? path.join(dir, 'data')}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=one=${peer}`,
  ];
  if (snapshot !== undefined) execFileSync(restorer, ['snapshot', 'restore', snapshot, ...member], { stdio: 'pipe' });
  const args = [...member, '--log-level=error', '--unsafe-no-fsync', '--bcrypt-cost=4'];
  args.push(`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`);
  if (tls)
    args.push('--client-cert-auth', `--trusted-ca-file=${tls.ca}`, `--cert-file=${tls.cert}`, `--key-file=${tls.key}`);
  const child = spawn(server, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(-4000)));
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const stop = async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(dir, { recursive: true, force: true });
  };
  if (await answers(client, tls, 15_000)) return { endpoint: client, stop };
  await stop();
  throw new Error(`etcd did not answer within 15 s: ${stderr}`);
}

async function answers(endpoint: string, files: EtcdOptions['tls'], deadlineMs: number): Promise<boolean> {
  const read = (file: string) => readFileSync(file, 'utf8');
  const tls = files ? { ca: read(files.ca), cert: read(files.cert), key: read(files.key) } : null;
  const etcd = new EtcdClient({ endpoint, tls }, { callMs: 3000, connectMs: 3000 });
  const endAtMs = Date.now() + deadlineMs;
  try {
    while (Date.now() < endAtMs) {
      const reply = await etcd.get('ready').then(
        () => true,
        // With authentication enabled, it answers by refusing.
        (error: Error) =>
          /user name is empty|permission denied/.test(error.message) ||
          new Promise<false>((resolve) => setTimeout(() => resolve(false), 50)),
      );
      if (reply) return true;
    }
    return false;
  } finally {
    etcd.close();
  }
}
