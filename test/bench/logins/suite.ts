/**
 * `npm run bench -- logins`: a quiet client's median put on three nodes with optional certificates, alone and beside
 * wrong passwords from its own address. It exits with 1 if a flood raises the median by more than half.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { issueCertificate, userLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { endpointOf } from '../../../electron/engine/state/store/records.ts';
import { AnyClient, base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';

const MAX_RATIO = 1.5;
const PUTS = 500;
const ROUNDS = 3;
const CONNECTIONS = 20;
/** How many guesses are in flight. */
const FLOODS = [100, 2000];

type Target = ConstructorParameters<typeof AnyClient>[0];

const medianOf = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;

export async function benchLogins(): Promise<void> {
  const cluster = await createTestCluster(3, { electionTimeoutMs: 1500, clientCertificates: 'optional' });
  try {
    const endpoint = endpointOf((await cluster.begin()).member);
    const ca = cluster.authority.certificate;
    const { certificate: cert, key } = await issueCertificate(cluster.authority, userLeafRequest('root'), Date.now());
    const admin = new AnyClient({ endpoint, tls: { ca, cert, key } });
    await enableAuth(admin);
    admin.close();
    const target = { endpoint, tls: { ca, cert: '', key: '' } };
    const quiet = new AnyClient(target);
    const token = await quiet.login('alice', 'secret of alice');
    const medianPutMs = async () => {
      const times = [];
      for (let count = 0; count < PUTS; count++) {
        const startedAtMs = performance.now();
        await quiet.must('kv/put', { key: base64('a/1') }, { token });
        times.push(performance.now() - startedAtMs);
      }
      return medianOf(times);
    };
    for (let round = 0; round < ROUNDS; round++) await medianPutMs();
    for (const guesses of FLOODS) {
      const ratios = [];
      for (let round = 0; round < ROUNDS; round++) {
        const aloneMs = await medianPutMs();
        const flood = new Worker(import.meta.filename, { workerData: { target, guesses } });
        await once(flood, 'message');
        await sleep(2000);
        ratios.push((await medianPutMs()) / aloneMs);
        await flood.terminate();
        await sleep(10_000);
      }
      process.stdout.write(`${guesses} guesses in flight: ${medianOf(ratios).toFixed(2)} times the median put alone\n`);
      if (medianOf(ratios) > MAX_RATIO) process.exitCode = 1;
    }
    quiet.close();
  } finally {
    await cluster.close();
  }
}

async function guessForever(client: AnyClient, first: number): Promise<void> {
  for (let count = 0; ; count++)
    await client.call('auth/authenticate', { name: 'alice', password: `${first}.${count}` });
}

if (!isMainThread) {
  const { target, guesses } = workerData as { target: Target; guesses: number };
  const clients = Array.from({ length: CONNECTIONS }, () => new AnyClient(target));
  for (const client of clients)
    for (let at = 0; at < guesses / CONNECTIONS; at++) void guessForever(client, Math.random());
  parentPort?.postMessage('started');
}
